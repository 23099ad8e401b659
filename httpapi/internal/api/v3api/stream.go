package v3api

import (
	"context"
	"errors"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/sampling"
)

// guardedStream checks the caller's permissions for each message, and audits the watches of a stream.
// While the member cannot trust its users and roles, messages wait.
type guardedStream struct {
	grpc.ServerStream
	services     *Services
	call         *openCall
	manyRequests bool
	audit        *access.StreamRecord // nil if the stream is not audited
	only         atomic.Pointer[any]  // the request of a stream that has just one
	sampled      *sampling.Watch      // if that request waits
}

func (g *guardedStream) Context() context.Context { return g.call.ctx }

func (g *guardedStream) SendMsg(m any) error {
	if !g.call.checksWatches {
		rights, err := g.call.caller.AwaitRights(g.call.ctx)
		if err == nil {
			err = g.call.authorize(&rights)
		}
		if err != nil {
			return err
		}
	}
	g.services.countSent(g.sampled, m)
	return g.ServerStream.SendMsg(m)
}

func (g *guardedStream) RecvMsg(m any) error {
	if err := g.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	if g.manyRequests {
		g.call.caller.UseToken()
	}
	if g.audit != nil {
		g.record(m)
	}
	if g.call.checksWatches {
		return nil
	}
	if !g.manyRequests { // before the check, so that no change of permissions falls between the two
		g.call.keepNeeding(m)
		g.only.Store(new(m))
	}
	g.sample(m)
	rights, err := g.call.caller.AwaitRights(g.call.ctx)
	if err != nil {
		return err
	}
	return g.services.authorize(g.call.ctx, &rights, g.call.route, m)
}

// sample counts a renewal of a lease, or registers the only request of a stream that waits.
func (g *guardedStream) sample(m any) {
	switch monitor := g.services.config.Monitor; {
	case g.manyRequests && monitor.Active():
		monitor.Add(g.call.source(m), sampling.Counts{Requests: 1, Bytes: int64(messageBytes(m))})
	case !g.manyRequests && g.call.route.Waits != route.Never:
		g.sampled = monitor.Watch(g.call.source(m))
	}
}

// record notes a request for the audit log.
func (g *guardedStream) record(m any) {
	if r, ok := m.(*pb.WatchRequest); ok && r.GetCreateRequest() != nil {
		create := r.GetCreateRequest()
		rights, _ := g.call.caller.LocalRights()
		n := watchNeed(create)
		g.audit.Watch(create.Key, create.RangeEnd, n.authorize(&rights))
	}
}

// request returns the request of a stream that has just one, or nil.
func (g *guardedStream) request() any {
	if only := g.only.Load(); only != nil {
		return *only
	}
	return nil
}

// keepNeeding makes the call depend on the keys of its only request for as long as it is open.
func (c *openCall) keepNeeding(req any) {
	if n, known := needOf(c.ctx, req); known {
		c.need.Store(&n)
	}
}

// authorize returns nil if the call may stay open.
func (c *openCall) authorize(r *access.V3Rights) error {
	if c.checksWatches && !errors.Is(r.NoKeys, access.ErrV3KeysLocked) {
		return nil // as in etcd, it is each watch that is rejected
	}
	if err := authorizeClass(r, c.route); err != nil {
		return err
	}
	if n := c.need.Load(); n != nil {
		return n.authorize(r)
	}
	return nil
}

// enforce ends the call if the caller may no longer make it. It does not block.
func (c *openCall) enforce() {
	rights, _ := c.caller.LocalRights()
	if err := c.authorize(&rights); err != nil {
		c.end(err)
	}
	c.wake.Wake()
}
