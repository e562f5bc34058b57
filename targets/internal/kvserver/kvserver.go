// Package kvserver is the key-value HTTP server of the built-in targets. Package kvhttp is its client and documents
// the API.
package kvserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
)

// Op is the type of an operation.
type Op string

// The operations.
const (
	Get    Op = "get"
	Put    Op = "put"
	CAS    Op = "cas"
	Delete Op = "delete"
	Txn    Op = "txn" // the request's Value is the transaction
)

// A Request is a decoded operation.
type Request struct {
	Op              Op
	Key, Value, Old string
}

// A Response is an HTTP status with its body.
type Response struct {
	Code int
	kvhttp.Reply
}

// Result is the response to an operation that was executed. It is not ok if a CAS found another value, or if another
// operation found no key.
func Result(op Op, ok bool, reply kvhttp.Reply) Response {
	switch {
	case ok:
		return Response{http.StatusOK, reply}
	case op == CAS:
		return Response{http.StatusConflict, reply}
	}
	return Response{http.StatusNotFound, reply}
}

// Error is a response that has only an error message.
func Error(code int, why string) Response { return Response{code, kvhttp.Reply{Error: why}} }

// Refused is the response to a request that did not and never will take effect.
func Refused(why string) Response { return Error(http.StatusServiceUnavailable, why) }

// Indeterminate is the response to a request that may or may not take effect.
func Indeterminate(why string) Response { return Error(http.StatusGatewayTimeout, why) }

// A Format is an encoding of requests and responses.
type Format struct {
	Decode func(body io.Reader, r *Request) error // fills in Value and Old
	Encode func(w http.ResponseWriter, r Response)
}

// JSON is the format of package kvhttp.
var JSON = Format{
	Decode: decodeJSON,
	Encode: func(w http.ResponseWriter, r Response) { WriteJSON(w, r.Code, r.Reply) },
}

const maxBody = 1 << 20

// A Store executes operations.
type Store func(context.Context, Request) Response

// NewMux returns a mux that serves Get, Put and the operations in more. The caller may add routes of its own.
func NewMux(f Format, s Store, more ...Op) *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("GET /kv/{key}", Handler(f, s, Get))
	mux.Handle("PUT /kv/{key}", Handler(f, s, Put))
	for _, op := range more {
		switch op {
		case CAS:
			mux.Handle("POST /kv/{key}/cas", Handler(f, s, op))
		case Delete:
			mux.Handle("DELETE /kv/{key}", Handler(f, s, op))
		case Txn:
			mux.Handle("POST /txn", Handler(f, s, op))
		}
	}
	return mux
}

// Handler serves one operation on the key in the path.
func Handler(f Format, s Store, op Op) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		request := Request{Op: op, Key: r.PathValue("key")}
		if err := f.Decode(http.MaxBytesReader(w, r.Body, maxBody), &request); err != nil {
			f.Encode(w, Error(http.StatusBadRequest, err.Error()))
			return
		}
		f.Encode(w, s(r.Context(), request))
	}
}

func decodeJSON(body io.Reader, r *Request) error {
	if r.Op != Get && !utf8.ValidString(r.Key) { // servers store keys as JSON, which would alter it
		return errors.New("the key is not UTF-8")
	}
	if r.Op == Get || r.Op == Delete {
		return nil
	}
	var content kvhttp.Request
	decoder := json.NewDecoder(body)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&content); err != nil {
		return fmt.Errorf("body: %w", err)
	}
	r.Value, r.Old = content.Value, content.Old
	return nil
}

// WriteJSON sends a response with a JSON body.
func WriteJSON(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}
