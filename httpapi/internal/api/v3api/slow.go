package v3api

import (
	"context"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/util/loglimit"
)

// slowLog warns of slow calls.
type slowLog struct {
	limit time.Duration // 0 means no warnings
	epoch time.Time     // a time since then needs only the monotonic clock, which is cheaper
	log   zerolog.Logger
	lines *loglimit.Slow
}

func newSlowLog(c *Config) slowLog {
	return slowLog{c.SlowCall, time.Now(), c.Logger, new(loglimit.Slow)}
}

// now returns the start of a call, for check.
func (l *slowLog) now() time.Duration { return time.Since(l.epoch) }

// check logs a call that has taken too long, unless it is one that waits for other clients. It logs no values.
func (l *slowLog) check(ctx context.Context, began time.Duration, method, user string, req, resp any) {
	took := l.now() - began
	if l.limit == 0 || took <= l.limit || route.OfCall(method).Waits != route.Never {
		return
	}
	if omitted, log := l.lines.Add(took); log {
		l.log.Warn().Str("method", method).Str("client", clientOf(ctx)).Str("address", access.AddressOf(access.RequestOf(ctx))).
			Str("user", user).Str("prefix", sampling.LogPrefix(keyOf(req))).Stringer("took", took).
			Int("requestBytes", messageBytes(req)).Int("responseBytes", messageBytes(resp)).Uint("omitted", omitted).Msg("a v3 request was slow")
	}
}

func messageBytes(message any) int {
	m, _ := message.(proto.Message)
	return proto.Size(m)
}
