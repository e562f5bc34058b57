package consul

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
)

// An operation is one element of a request to /v1/txn.
type operation struct{ KV kvOperation }

type kvOperation struct {
	Verb, Key string
	Value     []byte `json:",omitempty"` // as base64
	Index     uint64 `json:",omitempty"`
	Flags     uint64 `json:",omitempty"`
	Session   string `json:",omitempty"`
}

// ReadAll reads several keys atomically.
func (c *nodeClient) ReadAll(ctx context.Context, keys []string) ([]mvcc.KV, history.Stamp, error) {
	var ops []operation
	for _, key := range keys {
		ops = append(ops, operation{kvOperation{Verb: "get-or-empty", Key: key}})
	}
	decoded, err := c.txn(ctx, c.read, ops)
	if err != nil {
		return nil, history.Stamp{}, err
	}
	held := make([]mvcc.KV, len(keys))
	for i, key := range keys {
		held[i].Key = key
		if i < len(decoded) && decoded[i].KV.Key == key {
			held[i].Value, held[i].Mod = string(decoded[i].KV.Value), int64(decoded[i].KV.ModifyIndex)
		}
	}
	return held, newest(decoded), nil
}

// newest returns the highest version among a transaction's results. The API reports no store-wide revision here.
func newest(results []struct{ KV entry }) (at history.Stamp) {
	for _, r := range results {
		at.Version = max(at.Version, r.KV.ModifyIndex)
	}
	return at
}

// WriteAll sets keys atomically if none of the keys in read has changed.
func (c *nodeClient) WriteAll(ctx context.Context, read []mvcc.KV, values map[string]string) (history.Stamp, error) {
	var ops []operation
	for _, kv := range read {
		if _, set := values[kv.Key]; set {
			continue
		}
		check := kvOperation{Verb: "check-index", Key: kv.Key, Index: uint64(kv.Mod)}
		if kv.Mod == 0 {
			check.Verb = "check-not-exists"
		}
		ops = append(ops, operation{check})
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		i := slices.IndexFunc(read, func(kv mvcc.KV) bool { return kv.Key == key })
		if i < 0 {
			return history.Stamp{}, fmt.Errorf("%s was not read: %w", key, target.ErrNotApplied) // nothing was sent
		}
		ops = append(ops, operation{kvOperation{Verb: "cas", Key: key, Value: []byte(values[key]),
			Index: uint64(read[i].Mod)}})
	}
	decoded, err := c.txn(ctx, "", ops)
	return newest(decoded), err
}

// txn executes an atomic transaction.
func (c *nodeClient) txn(ctx context.Context, query string, ops []operation) ([]struct{ KV entry }, error) {
	body, err := json.Marshal(ops)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	output, err := c.send(ctx, "/v1/txn"+query, string(body))
	switch {
	case err != nil && strings.HasPrefix(err.Error(), fmt.Sprint(http.StatusConflict)):
		// Proof: an operation failed and the transaction was rolled back (txn_endpoint.go).
		return nil, target.Refusal{Reason: history.Conflict}
	case err != nil:
		return nil, err
	}
	var answer struct{ Results []struct{ KV entry } }
	if err := json.Unmarshal(output, &answer); err != nil {
		return nil, fmt.Errorf("answer to /v1/txn: %w", err)
	}
	return answer.Results, nil
}
