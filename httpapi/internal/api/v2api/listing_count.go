package v2api

import (
	"context"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// countTimeout bounds count=true, which reads every node that it counts.
const countTimeout = 30 * time.Second

var errCountTimeout = apierror.New(apierror.Timeout, "there are too many nodes to count in one request; list them in pages with keysOnly=true and limit")

// writeCount responds with the number of nodes that a listing would show.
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
			l.buf.b = appendNode(append(l.buf.b, `{"action":"count","node":`...), l.result.Event.Node, noValue)
			l.buf.b = strconv.AppendInt(append(l.buf.b, `,"count":`...), count, 10)
			return l.finish()
		case !e.Skipped:
			count++
		}
	}
	return context.Cause(ctx)
}
