package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/store"
)

const (
	// maxIndexWait is the longest wait for minIndex, whatever the client allows.
	maxIndexWait = time.Minute

	// countTimeout bounds count=true, which reads every node that it counts.
	countTimeout = 30 * time.Second

	// turnWork is how much of store.Tree.Work a request does before other long
	// answers get their turn.
	turnWork = 1 << 20
)

var errCountTimeout = errors.New("there are too many nodes to count in one request; list them in pages with keysOnly=true and limit")

// get reads a node for a GET, a count or a search. The caller closes the answer's Tree.
func (s *Server) get(r *http.Request, key store.Key, p *params) (cluster.Answer, error) {
	if after := p.read.after; !after.IsRoot() && !key.Contains(after) {
		return cluster.Answer{}, &store.Error{Code: store.CodeInvalidField, Cause: `"after" must be a whole key below ` + key.String()}
	}
	if err := s.awaitIndex(r, key, &p.read); err != nil {
		return cluster.Answer{}, err
	}
	return s.backend.Get(r.Context(), cluster.Read{
		Key:       key,
		Recursive: p.recursive,
		Quorum:    p.quorum && r.Method != http.MethodHead, // contract §1.2
		Seen:      p.seen,
		At:        p.read.atIndex,
	})
}

// awaitIndex waits for minIndex, if the request has one.
func (s *Server) awaitIndex(r *http.Request, key store.Key, o *readOptions) error {
	if o.minIndex == 0 {
		return nil
	}
	ctx, cancel := s.untilClose(r)
	defer cancel()
	return s.backend.WaitIndex(ctx, key, o.minIndex, min(o.timeout, maxIndexWait))
}

// untilClose returns a context that ends with the request, or when the server begins to close.
func (s *Server) untilClose(r *http.Request) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(r.Context())
	stop := context.AfterFunc(s.closing, func() { cancel(cluster.ErrStopped) })
	return ctx, func() { stop(); cancel(nil) }
}

// selectDirectory applies the options to what was read, which must be a directory.
func (l *listing) selectDirectory() error {
	if l.answer.Tree == nil {
		return &store.Error{Code: store.CodeNotDir, Cause: l.answer.Event.Node.Key.String(), Index: l.answer.Index}
	}
	var err error
	l.entered, err = l.answer.Tree.Select(l.options.selection())
	return err
}

// work returns what the answer has cost so far, in the units of store.Tree.Work.
func (l *listing) work() int { return l.answer.Tree.Work() + l.matchWork }

// next returns the next entry of the tree, nil at its end. An answer that reads
// much and sends little takes turns with the others here.
func (l *listing) next() (*store.Entry, error) {
	if work := l.work(); work-l.turnStart >= turnWork {
		l.turnStart = work
		l.endTurn()
		if err := l.takeTurn(); err != nil {
			return nil, err
		}
	}
	return l.answer.Tree.Next()
}

// writeCount answers with the number of nodes that a listing would show.
func (l *listing) writeCount() error {
	if err := l.selectDirectory(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(l.r.Context(), countTimeout, errCountTimeout)
	defer cancel()
	var count int64
	for ctx.Err() == nil {
		switch e, err := l.next(); {
		case err != nil:
			return err
		case e == nil:
			l.buf.b = appendNode(append(l.buf.b, `{"action":"count","node":`...), l.answer.Event.Node, noValue)
			l.buf.b = strconv.AppendInt(append(l.buf.b, `,"count":`...), count, 10)
			return l.finish()
		case !e.Skipped:
			count++
		}
	}
	return context.Cause(ctx)
}
