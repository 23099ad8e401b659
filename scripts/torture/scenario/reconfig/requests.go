package reconfig

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// changeTimeout bounds a membership change, including rejections and elections.
const changeTimeout = 60 * time.Second

// join adds a member with an empty disk, starts it, and waits until it votes in every group.
func (o *operator) join(ctx context.Context, m *procs.Member) error {
	if err := o.requestAdd(ctx, m, o.Now()); err != nil {
		return err
	}
	if err := o.startAdded(ctx, m); err != nil {
		return err
	}
	return o.awaitConverged(ctx)
}

// startAdded starts a member that was added and waits until it serves.
func (o *operator) startAdded(ctx context.Context, m *procs.Member) error {
	m.Initial, m.State = o.Cluster.Initial(), "existing"
	if err := o.Restart(ctx, m); err != nil {
		return err
	}
	o.attachClients(ctx, m)
	return nil
}

// requestAdd asks the cluster to add m until that succeeds. since is the time of the first request,
// which the caller may have sent.
func (o *operator) requestAdd(ctx context.Context, m *procs.Member, since time.Duration) error {
	return o.retry(ctx, "add", func(ctx context.Context) (bool, apiclient.Reply, error) {
		v, err := harness.Admin(o.anyMember(m)).Add(ctx, m.Peer)
		id := v.Member.ID
		if id == "" { // the request may have succeeded anyway
			list, _ := harness.Admin(o.anyMember(m)).Members(ctx)
			id = harness.MemberID(list, m)
		}
		if id != "" {
			o.recordAdded(m, id, since)
		}
		return id != "", v, err
	})
}

// requestRemove is like requestAdd for a removal.
func (o *operator) requestRemove(ctx context.Context, m *procs.Member, since time.Duration) error {
	id := o.ids[m]
	return o.retry(ctx, "remove", func(ctx context.Context) (bool, apiclient.Reply, error) {
		v, err := harness.Admin(o.anyMember()).Remove(ctx, id)
		done := err == nil && (v.Status == http.StatusNoContent || v.Status == http.StatusGone)
		if done {
			o.recordRemoved(m, since)
		}
		return done, v, err
	})
}

// retry calls ask until it reports that the change is made. Exceeding changeTimeout is a liveness
// violation.
func (o *operator) retry(ctx context.Context, what string, ask func(context.Context) (bool, apiclient.Reply, error)) error {
	soon, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for {
		done, v, err := ask(soon)
		o.countReply(what, v, err)
		if done {
			return nil
		}
		if harness.Sleep(soon, 100*time.Millisecond) != nil {
			return o.NotHealed(ctx, fmt.Errorf("%s: not done within %v: %s", what, changeTimeout, describeReply(v, err)))
		}
	}
}

// countReply counts a reply to a change, and logs it if it is a rejection.
func (o *operator) countReply(what string, v apiclient.Reply, err error) {
	if err != nil {
		o.Report.Count(what+" without an answer", 1)
		o.Logf("  %s: %v", what, err)
		return
	}
	o.Report.Count(fmt.Sprintf("%s answered %d", what, v.Status), 1)
	if text := fmt.Sprintf("  %s: %s", what, v); v.Status >= 300 && text != o.lastRejection {
		o.lastRejection = text // log a repeated rejection once
		o.Logf("%s", text)
	}
}

func describeReply(v apiclient.Reply, err error) string {
	if err != nil {
		return err.Error()
	}
	return v.String()
}
