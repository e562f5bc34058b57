package etcd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
)

// Do executes one operation of etcd's API. A watch runs until ctx is done, and returns what it has received.
func (c *Client) Do(ctx context.Context, op mvcc.Op) (r mvcc.Result, at history.Stamp, err error) {
	var h *etcdserverpb.ResponseHeader
	switch {
	case op.Put != nil:
		var answer *etcdserverpb.PutResponse
		if answer, err = c.kv.Put(ctx, putRequest(*op.Put)); err == nil {
			r, h = putResult(answer), answer.Header
		}
	case op.Delete != nil:
		var answer *etcdserverpb.DeleteRangeResponse
		if answer, err = c.kv.DeleteRange(ctx, deleteRequest(*op.Delete)); err == nil {
			r, h = deleteResult(answer), answer.Header
		}
	case op.Range != nil:
		var answer *etcdserverpb.RangeResponse
		if answer, err = c.kv.Range(ctx, c.rangeRequest(*op.Range)); err == nil {
			r, h = rangeResult(answer), answer.Header
		}
	case op.Txn != nil:
		var answer *etcdserverpb.TxnResponse
		if answer, err = c.kv.Txn(ctx, c.txnRequest(*op.Txn)); err == nil {
			r, h = txnResult(answer), answer.Header
		}
	case op.Compact > 0:
		var answer *etcdserverpb.CompactionResponse
		request := &etcdserverpb.CompactionRequest{Revision: op.Compact, Physical: op.Physical}
		if answer, err = c.kv.Compact(ctx, request); err == nil {
			h = answer.Header
		}
	case op.Grant != nil:
		var answer *etcdserverpb.LeaseGrantResponse
		request := &etcdserverpb.LeaseGrantRequest{ID: op.Grant.ID, TTL: op.Grant.TTL}
		if answer, err = c.lease.LeaseGrant(ctx, request); err == nil {
			r.TTL, h = answer.TTL, answer.Header
			if op.Grant.ID == 0 {
				r.Lease = answer.ID
			}
		}
	case op.Revoke != nil:
		var answer *etcdserverpb.LeaseRevokeResponse
		if answer, err = c.lease.LeaseRevoke(ctx, &etcdserverpb.LeaseRevokeRequest{ID: op.Revoke.ID}); err == nil {
			h = answer.Header
		}
	case op.KeepAlive != nil:
		var ttl time.Duration
		ttl, err = c.renew(ctx, op.KeepAlive.ID)
		r.TTL = int64(ttl / time.Second)
		return r, at, err
	case op.TimeToLive != nil:
		r, err = c.timeToLive(ctx, *op.TimeToLive)
		return r, at, err
	case op.Watch != nil:
		r.Watched, err = c.watch(ctx, *op.Watch)
		return r, at, err
	default:
		return r, at, fmt.Errorf("etcd has no operation %s: %w", op, target.ErrNotApplied) // nothing was sent
	}
	if err != nil {
		return r, at, refused(err)
	}
	return r, stamp(h), nil
}

// timeToLive asks the leader about a lease. The response's revision is unrelated to its content, so it is dropped.
func (c *Client) timeToLive(ctx context.Context, l mvcc.Lease) (r mvcc.Result, err error) {
	answer, err := c.lease.LeaseTimeToLive(ctx, &etcdserverpb.LeaseTimeToLiveRequest{ID: l.ID, Keys: l.Keys})
	switch {
	case err != nil:
		return r, refused(err)
	case answer.TTL == -1 && answer.GrantedTTL == 0: // an overdue lease has a negative TTL too
		return r, target.Refusal{Reason: history.Gone}
	}
	r.TTL, r.Granted = answer.TTL, answer.GrantedTTL
	for _, key := range answer.Keys {
		r.Keys = append(r.Keys, string(key))
	}
	return r, nil
}

// bounds returns a span's key and range end for a request. An end of "\x00" means no upper bound.
func bounds(s mvcc.Span) (key, end []byte) {
	if s.End == "" {
		return []byte(s.Key), nil
	}
	return []byte(s.Key), []byte(s.End)
}

func putRequest(p mvcc.Put) *etcdserverpb.PutRequest {
	return &etcdserverpb.PutRequest{
		Key: []byte(p.Key), Value: mvcc.Expand(p.Value), Lease: p.Lease, PrevKv: p.Prev, IgnoreValue: p.KeepValue,
		IgnoreLease: p.KeepLease,
	}
}

func deleteRequest(d mvcc.Delete) *etcdserverpb.DeleteRangeRequest {
	key, end := bounds(d.Span)
	return &etcdserverpb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: d.Prev}
}

var fields = map[mvcc.Field]struct {
	sort    etcdserverpb.RangeRequest_SortTarget
	compare etcdserverpb.Compare_CompareTarget
}{
	mvcc.ByKey:     {sort: etcdserverpb.RangeRequest_KEY},
	mvcc.ByValue:   {etcdserverpb.RangeRequest_VALUE, etcdserverpb.Compare_VALUE},
	mvcc.ByVersion: {etcdserverpb.RangeRequest_VERSION, etcdserverpb.Compare_VERSION},
	mvcc.ByCreate:  {etcdserverpb.RangeRequest_CREATE, etcdserverpb.Compare_CREATE},
	mvcc.ByMod:     {etcdserverpb.RangeRequest_MOD, etcdserverpb.Compare_MOD},
	mvcc.ByLease:   {compare: etcdserverpb.Compare_LEASE},
}

func (c *Client) rangeRequest(q mvcc.Range) *etcdserverpb.RangeRequest {
	key, end := bounds(q.Span)
	r := &etcdserverpb.RangeRequest{
		Key: key, RangeEnd: end, Limit: q.Limit, Revision: q.Revision, KeysOnly: q.KeysOnly, CountOnly: q.CountOnly,
		MinModRevision: q.MinMod, MaxModRevision: q.MaxMod, MinCreateRevision: q.MinCreate, MaxCreateRevision: q.MaxCreate,
		Serializable: q.Serializable || c.serializable,
	}
	r.SortTarget = fields[q.Sort].sort
	switch {
	case q.Descending:
		r.SortOrder = etcdserverpb.RangeRequest_DESCEND
	case q.Sort != "" && !q.DefaultOrder:
		r.SortOrder = etcdserverpb.RangeRequest_ASCEND
	}
	return r
}

func (c *Client) txnRequest(t mvcc.Txn) *etcdserverpb.TxnRequest {
	r := &etcdserverpb.TxnRequest{Success: c.requests(t.Then), Failure: c.requests(t.Else)}
	for _, one := range t.If {
		r.Compare = append(r.Compare, compareRequest(one))
	}
	return r
}

func compareRequest(c mvcc.Compare) *etcdserverpb.Compare {
	key, end := bounds(c.Span)
	r := &etcdserverpb.Compare{
		Key: key, RangeEnd: end, Target: fields[c.Field].compare,
		Result: map[string]etcdserverpb.Compare_CompareResult{
			"=": etcdserverpb.Compare_EQUAL, "!": etcdserverpb.Compare_NOT_EQUAL, "<": etcdserverpb.Compare_LESS,
			">": etcdserverpb.Compare_GREATER,
		}[c.Is],
	}
	switch c.Field {
	case mvcc.ByValue:
		r.TargetUnion = &etcdserverpb.Compare_Value{Value: mvcc.Expand(c.Value)}
	case mvcc.ByVersion:
		r.TargetUnion = &etcdserverpb.Compare_Version{Version: c.Number}
	case mvcc.ByCreate:
		r.TargetUnion = &etcdserverpb.Compare_CreateRevision{CreateRevision: c.Number}
	case mvcc.ByLease:
		r.TargetUnion = &etcdserverpb.Compare_Lease{Lease: c.Number}
	default:
		r.TargetUnion = &etcdserverpb.Compare_ModRevision{ModRevision: c.Number}
	}
	return r
}

func (c *Client) requests(ops []mvcc.Op) (all []*etcdserverpb.RequestOp) {
	for _, op := range ops {
		r := &etcdserverpb.RequestOp{}
		switch {
		case op.Put != nil:
			r.Request = &etcdserverpb.RequestOp_RequestPut{RequestPut: putRequest(*op.Put)}
		case op.Delete != nil:
			r.Request = &etcdserverpb.RequestOp_RequestDeleteRange{RequestDeleteRange: deleteRequest(*op.Delete)}
		case op.Txn != nil:
			r.Request = &etcdserverpb.RequestOp_RequestTxn{RequestTxn: c.txnRequest(*op.Txn)}
		case op.Range != nil:
			r.Request = &etcdserverpb.RequestOp_RequestRange{RequestRange: c.rangeRequest(*op.Range)}
		}
		all = append(all, r)
	}
	return all
}

func kvOf(kv *mvccpb.KeyValue) mvcc.KV {
	return mvcc.KV{
		Key: string(kv.Key), Value: mvcc.Shorten(kv.Value), Create: kv.CreateRevision, Mod: kv.ModRevision,
		Version: kv.Version, Lease: kv.Lease,
	}
}

func kvsOf(all []*mvccpb.KeyValue) (kvs mvcc.KVs) {
	for _, kv := range all {
		kvs = append(kvs, kvOf(kv))
	}
	return kvs
}

func putResult(a *etcdserverpb.PutResponse) (r mvcc.Result) {
	if a.PrevKv != nil {
		r.KVs = mvcc.KVs{kvOf(a.PrevKv)}
	}
	return r
}

func deleteResult(a *etcdserverpb.DeleteRangeResponse) mvcc.Result {
	return mvcc.Result{KVs: kvsOf(a.PrevKvs), Count: a.Deleted}
}

func rangeResult(a *etcdserverpb.RangeResponse) mvcc.Result {
	return mvcc.Result{KVs: kvsOf(a.Kvs), Count: a.Count, More: a.More}
}

func txnResult(a *etcdserverpb.TxnResponse) mvcc.Result {
	r := mvcc.Result{Succeeded: a.Succeeded}
	for _, one := range a.Responses {
		var inner mvcc.Result
		switch of := one.Response.(type) {
		case *etcdserverpb.ResponseOp_ResponsePut:
			inner = putResult(of.ResponsePut)
		case *etcdserverpb.ResponseOp_ResponseDeleteRange:
			inner = deleteResult(of.ResponseDeleteRange)
		case *etcdserverpb.ResponseOp_ResponseRange:
			inner = rangeResult(of.ResponseRange)
		case *etcdserverpb.ResponseOp_ResponseTxn:
			inner = txnResult(of.ResponseTxn)
		}
		r.All = append(r.All, inner)
	}
	return r
}

// ReadAll reads several keys atomically.
func (c *Client) ReadAll(ctx context.Context, keys []string) ([]mvcc.KV, history.Stamp, error) {
	txn := &mvcc.Txn{}
	for _, key := range keys {
		txn.Then = append(txn.Then, mvcc.Op{Range: &mvcc.Range{Key: key}})
	}
	r, at, err := c.Do(ctx, mvcc.Op{Txn: txn})
	if err != nil {
		return nil, at, err
	}
	held := make([]mvcc.KV, len(keys))
	for i, one := range r.All {
		held[i].Key = keys[i]
		if len(one.KVs) > 0 {
			held[i] = one.KVs[0]
		}
	}
	return held, at, nil
}

// WriteAll sets keys atomically if none of the keys in read has changed.
func (c *Client) WriteAll(ctx context.Context, read []mvcc.KV, values map[string]string) (history.Stamp, error) {
	txn := &mvcc.Txn{}
	for _, kv := range read {
		txn.If = append(txn.If, mvcc.Compare{Key: kv.Key, Field: mvcc.ByMod, Is: "=", Number: kv.Mod})
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		txn.Then = append(txn.Then, mvcc.Op{Put: &mvcc.Put{Key: key, Value: values[key]}})
	}
	r, at, err := c.Do(ctx, mvcc.Op{Txn: txn})
	if err == nil && !r.Succeeded {
		// Proof: the transaction was applied and its comparison failed.
		err = target.Refusal{Reason: history.Conflict}
	}
	return at, err
}
