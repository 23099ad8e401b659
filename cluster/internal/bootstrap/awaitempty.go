package bootstrap

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const awaitEmptyAdvice = "start every member of --join, with its data if it has any, because a member that is down may hold the last copy of a cluster; " +
	"take a machine out of --join only if it has no data"

// AwaitEmptyContacts returns when all contacts have said, in one round, that they have no data. It returns an error
// if one of them has data. It is for a founder whose init may have been repeated beside an existing cluster.
//
// Meanwhile this process says that it is empty too. If it acted as a member, the empty ones would join it, and
// their clients would write to a second cluster.
func (c *Config) AwaitEmptyContacts(ctx context.Context) error {
	stop, err := c.sayEmpty(peer.NewWaitingServer(0, rand.Uint64()|1, c.Groups)) //nolint:gosec // it tells processes apart, and is no secret
	if err != nil {
		return err
	}
	defer stop()
	w := waiter{Config: c, since: time.Now()}
	for pause := firstPause; ; pause = min(2*pause, queryPause) {
		responses := c.ask(ctx, c.Contacts(), c.queryTimeout())
		if i := slices.IndexFunc(responses, response.hasData); i >= 0 {
			return fmt.Errorf("cluster: witan init has prepared a new cluster in %s, but the member at %s already has data; "+
				"that directory holds no keys, so delete it or its volume and start again without init, and this member joins the existing cluster; "+
				"to begin anew instead, delete the data of the other members", c.DataDir, responses[i].url)
		}
		missing := describeSilent(responses)
		if len(missing) == 0 {
			c.Log.Info().Msg("all members of --join are empty; a new cluster is founded")
			return nil
		}
		if w.report("it founds a cluster only when all members of --join have said that they are empty; it waits for "+strings.Join(missing, ", "), awaitEmptyAdvice) {
			c.Log.Warn().Strs("missing", missing).Str("help", awaitEmptyAdvice).Msg("waiting until all founders have said that they are empty")
		}
		if !ctxtime.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

// hasData reports whether the responding process is a member of some cluster.
func (r response) hasData() bool { return r.err == nil && r.Data != peer.DataNone }

// describeSilent names the URLs that have not responded, with the reasons.
func describeSilent(responses []response) (silent []string) {
	for _, r := range responses {
		if r.err != nil {
			silent = append(silent, fmt.Sprintf("%s (%s)", r.url, whyNoCluster(r)))
		}
	}
	return silent
}
