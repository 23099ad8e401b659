package v3api

import (
	"cmp"
	"context"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/sampling"
)

// This file has what the services know of a call for witanctl top. The encodings measure responses.

// describe names the user and the key of a request that is being sampled.
func (s *Services) describe(ctx context.Context, user string, req any) {
	if !s.config.Monitor.Active() {
		return
	}
	q := sampling.RequestOf(ctx)
	if q == nil {
		return
	}
	if q.Source.User = user; q.Source.Prefix == "" { // a request for a raw value may make several calls
		q.Source.Prefix = keyOf(req)
	}
	if q.ResponseWriter == nil { // over HTTP, the body has been counted
		q.Bytes += messageBytes(req)
	}
}

// source describes a request of an open call.
func (c *openCall) source(req any) sampling.Source {
	return sampling.Source{
		User: c.caller.Name(), Address: access.AddressOf(access.RequestOf(c.ctx)),
		Operation: sampling.Operation(c.route.Pattern), Prefix: keyOf(req),
	}
}

// keyOf returns the first key that a request names, or "".
func keyOf(req any) string {
	switch r := req.(type) {
	case *pb.TxnRequest:
		for _, ops := range [][]*pb.RequestOp{r.GetSuccess(), r.GetFailure()} {
			if len(ops) > 0 {
				return keyOf(ops[0])
			}
		}
		if len(r.GetCompare()) > 0 {
			return keyOf(r.Compare[0])
		}
	case *pb.RequestOp:
		return cmp.Or(keyOf(r.GetRequestPut()), keyOf(r.GetRequestRange()), keyOf(r.GetRequestDeleteRange()), keyOf(r.GetRequestTxn()))
	case *pb.WatchRequest:
		return keyOf(r.GetCreateRequest())
	case interface{ GetKey() []byte }:
		return strings.TrimSuffix(string(r.GetKey()), "\x00") // as in a range of all keys, or of the next page
	case interface{ GetName() []byte }: // of a lock or an election
		return string(r.GetName())
	case interface {
		GetLeader() *v3electionpb.LeaderKey
	}:
		return string(r.GetLeader().GetName())
	}
	return ""
}

// countSent adds a response, or a list of events, to the bytes of a watch.
func (s *Services) countSent(w *sampling.Watch, sent any) {
	if w == nil || !s.config.Monitor.Active() {
		return
	}
	size := messageBytes(sent)
	events, _ := sent.([]*mvccpb.Event)
	for _, e := range events {
		size += messageBytes(e)
	}
	w.AddBytes(size)
}
