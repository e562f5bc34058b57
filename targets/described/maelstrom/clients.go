package maelstrom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/targets/described/internal/services"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
	"github.com/sunder-dev/sunder/targets/internal/kvserver"
)

// maxNodes bounds node numbers, because the last three digits of a client's name identify its node.
const maxNodes = 1000

// clientSerials bounds the serial number of a bridge's first client, so that clients' numbers fit in 32 bits.
const clientSerials = 1_000_000

// newClient returns a new client name in Maelstrom's format, "c" and a number. Serial numbers start from the time, so
// that names differ after a restart: programs may deduplicate requests by client.
func (b *bridge) newClient() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clients++
	return fmt.Sprintf("c%d%03d", b.clients, byNumber(b.Node))
}

// ownerOf returns the node that the named client is connected to.
func ownerOf(name string) (node string, ok bool) {
	digits, ok := strings.CutPrefix(name, "c")
	if !ok || len(digits) < 3 {
		return "", false
	}
	n, err := strconv.Atoi(digits[len(digits)-3:])
	return fmt.Sprintf("n%d", n), err == nil
}

// ask sends a client's request to the program and waits for the reply.
func (b *bridge) ask(ctx context.Context, client string, id int, asked body) (body, error) {
	asked.MsgID = id
	text, err := line(client, b.self, asked)
	if err != nil {
		return body{}, err
	}
	c, answer := call{client, id}, make(chan body, 1)
	b.mu.Lock()
	b.waiting[c] = answer
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.waiting, c)
	}()
	select {
	case b.input.lines <- text: // unlike a node, a client waits for room
		b.input.bytes.Add(int64(len(text)))
	case <-ctx.Done():
		return body{}, ctx.Err()
	}
	select {
	case reported := <-answer:
		return reported, nil
	case <-ctx.Done():
		return body{}, ctx.Err()
	}
}

// reply delivers a reply to its request, if that is still waiting.
func (b *bridge) reply(client string, text json.RawMessage) {
	var reported body
	if err := json.Unmarshal(text, &reported); err != nil {
		b.log.Error("invalid response", "err", err, "answer", fmt.Sprintf("%.200q", text))
		return // the outcome stays unknown
	}
	c := call{client, reported.InReplyTo}
	b.mu.Lock()
	defer b.mu.Unlock()
	if answer, ok := b.waiting[c]; ok {
		delete(b.waiting, c) // ignore duplicate replies
		answer <- reported
	}
}

// A session is the Maelstrom client that represents one HTTP connection.
type session struct {
	name  string
	calls int // the last message ID; a connection has one open request at a time
}

type sessionKey struct{}

// withSession attaches a new session to a connection's context.
func (b *bridge) withSession(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, sessionKey{}, &session{name: b.newClient()})
}

// api returns the handler for clients.
func (b *bridge) api() http.Handler {
	mux := kvserver.NewMux(rawFormat, b.serve, kvserver.Txn)
	mux.Handle("POST /kv/{key}", kvserver.Handler(rawFormat, b.serve, kvserver.CAS))
	mux.HandleFunc("GET "+services.Path, b.serveHub)
	mux.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) {
		select {
		case <-b.ready:
		default:
			http.Error(w, "the program has not answered init", http.StatusServiceUnavailable)
		}
	})
	return mux
}

// rawFormat passes keys and values as bare JSON, the way Maelstrom's messages hold them, and errors as plain text.
var rawFormat = kvserver.Format{
	Decode: func(body io.Reader, r *kvserver.Request) error {
		text, err := io.ReadAll(body)
		r.Value = string(text)
		if err == nil && r.Op == kvserver.CAS {
			var change struct{ From, To json.RawMessage }
			err = json.Unmarshal(text, &change)
			r.Old, r.Value = string(change.From), string(change.To)
		}
		if err != nil || r.Op == kvserver.Txn && !json.Valid(text) || r.Op != kvserver.Txn && !json.Valid([]byte(r.Key)) {
			return errors.Join(errors.New("keys and values are JSON"), err)
		}
		return nil
	},
	Encode: func(w http.ResponseWriter, r kvserver.Response) {
		switch {
		case r.Code == http.StatusBadRequest: // the client treats only 503 as a definite failure
			http.Error(w, r.Error, http.StatusServiceUnavailable)
		case r.Error != "":
			http.Error(w, r.Error, r.Code)
		case r.Value != nil:
			_, _ = io.WriteString(w, *r.Value) // fails only if the client is gone
		default:
			w.WriteHeader(r.Code)
		}
	},
}

// serve sends a request to the program as a message, and converts its reply.
func (b *bridge) serve(ctx context.Context, r kvserver.Request) kvserver.Response {
	key, value := json.RawMessage(r.Key), json.RawMessage(r.Value)
	asked := map[kvserver.Op]body{
		kvserver.Get: {Type: "read", Key: key},
		kvserver.Put: {Type: "write", Key: key, Value: value},
		kvserver.CAS: {Type: "cas", Key: key, From: json.RawMessage(r.Old), To: value},
		kvserver.Txn: {Type: "txn", Txn: value},
	}[r.Op]
	client := ctx.Value(sessionKey{}).(*session)
	client.calls++
	reported, err := b.ask(ctx, client.name, client.calls, asked)
	read, failed := r.Op == kvserver.Get, reported.Type == "error"
	switch {
	case err != nil:
		return kvserver.Indeterminate(err.Error())
	case failed && reported.Code == codeKeyDoesNotExist && (read || r.Op == kvserver.CAS),
		failed && reported.Code == codePreconditionFailed && r.Op == kvserver.CAS:
		return kvserver.Result(r.Op, false, kvhttp.Reply{})
	case failed && definite[reported.Code]:
		return kvserver.Refused(fmt.Sprintf("error %d: %s", reported.Code, reported.Text))
	case failed:
		return kvserver.Indeterminate(fmt.Sprintf("error %d: %s", reported.Code, reported.Text))
	case reported.Type != asked.Type+"_ok":
		why := fmt.Sprintf("the program answered a %s with %.40q", asked.Type, reported.Type)
		return kvserver.Error(http.StatusBadGateway, why)
	case read && len(reported.Value) == 0:
		return kvserver.Error(http.StatusBadGateway, "the program answered a read without a value")
	case read && string(reported.Value) == "null": // some programs report an absent key this way
		return kvserver.Result(r.Op, false, kvhttp.Reply{})
	case read:
		return kvserver.Result(r.Op, true, kvhttp.Reply{Value: new(string(reported.Value))})
	case r.Op == kvserver.Txn && len(reported.Txn) == 0:
		return kvserver.Error(http.StatusBadGateway, "the program answered a txn without the field txn")
	case r.Op == kvserver.Txn:
		return kvserver.Result(r.Op, true, kvhttp.Reply{Value: new(string(reported.Txn))})
	}
	return kvserver.Response{Code: http.StatusOK}
}
