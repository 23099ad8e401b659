package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/tlserror"
)

const noClusterAdvice = "name a running member in --join; if this member should have data, check --data-dir and the working directory; " +
	"only witan init and witan restore make a new cluster"

// JoinOnly joins a running cluster, and never bootstraps one. It asks at the URLs of InitialCluster. If no cluster
// is there, it asks the members that call this address, as they do if it has lost its data. It waits until it is
// accepted or rejected, or ctx ends.
func (c *Config) JoinOnly(ctx context.Context) (*datadir.Identity, error) {
	w := waiter{Config: c, since: time.Now(), nonce: rand.Uint64() | 1} //nolint:gosec // it tells processes apart, and is no secret
	server := peer.NewWaitingServer(0, w.nonce, c.Groups)
	stop, err := c.sayEmpty(server)
	if err != nil {
		return nil, err
	}
	defer stop()
	contacts := c.Contacts()
	c.Waiting("it has no data, and looks for its cluster")
	for pause := firstPause; ; pause = min(2*pause, queryPause) {
		responses := c.ask(ctx, contacts, c.queryTimeout())
		if !slices.ContainsFunc(responses, response.established) {
			callers := slices.DeleteFunc(server.Callers(), func(u string) bool { return slices.Contains(contacts, u) || !c.hasSchemeOf(u) })
			responses = append(responses, screen(c.ask(ctx, callers, c.queryTimeout()), c.expectsSelf)...)
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if slices.ContainsFunc(responses, response.established) {
			if joined, err := w.join(ctx, responses); err == nil || errors.As(err, new(*peer.RefusedError)) {
				return joined, err
			}
		} else if err := w.noCluster(responses); err != nil {
			return nil, err
		}
		if !ctxtime.Sleep(ctx, pause) {
			return nil, context.Cause(ctx)
		}
	}
}

// hasSchemeOf reports whether this member advertises the scheme of a URL. A member with https must not follow a
// caller to http, where no certificate proves whose cluster it joins.
func (c *Config) hasSchemeOf(u string) bool {
	scheme, _, _ := strings.Cut(u, "://")
	return slices.ContainsFunc(c.PeerURLs, func(own string) bool { return strings.HasPrefix(own, scheme+"://") })
}

// noCluster reports why none of the responses shows a cluster. It returns an error if all have failed over
// certificates, which waiting does not mend, and the members have had time to call.
func (w *waiter) noCluster(responses []response) error {
	var causes []string
	hopeless := len(responses) > 0
	for _, r := range responses {
		causes = append(causes, fmt.Sprintf("%s (%s)", r.url, whyNoCluster(r)))
		hopeless = hopeless && errors.As(r.err, new(*tlserror.RefusedError))
	}
	found := "no member calls it"
	if len(causes) > 0 {
		found = "it finds no cluster at " + strings.Join(causes, ", ")
	}
	if hopeless && w.overdue() {
		return errors.New("cluster: this member cannot join: " + found)
	}
	w.warn("it has no data, and "+found, noClusterAdvice)
	return nil
}

func whyNoCluster(r response) string {
	switch {
	case r.err == nil && len(r.Members) == 0:
		return peer.ErrNoData.Error()
	case r.err == nil:
		return "it is starting"
	}
	return healthlog.ShortReason(r.err)
}

// warn reports what keeps a join waiting.
func (w *waiter) warn(reason, help string) {
	if w.report(reason, help) {
		w.Log.Warn().Str("dir", w.DataDir).Str("reason", reason).Str("help", help).Msg("this member cannot join a cluster yet")
	}
}
