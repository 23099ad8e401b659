package reconfig

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// proposeSecondChange asks to add a member that never starts, while another change is in progress.
// The request must wait for the first change or be rejected. It returns nil and asks nothing after
// all members were killed, or while a new member is joining, because that member would find other
// members than it was told.
func (o *operator) proposeSecondChange(ctx context.Context, c *change) (*procs.Member, error) {
	if c.killAll || c.add && c.member.Running() {
		return nil, nil
	}
	m, err := o.Cluster.Add()
	if err != nil {
		return nil, err
	}
	o.Endpoints.Add(m.Client)
	o.Endpoints.Remove(m.ID)
	o.Cluster.Drop(m)
	since := o.Now()
	v, err := harness.Admin(o.anyMember()).Add(ctx, m.Peer)
	switch {
	case err != nil:
		o.Report.Count("second change without an answer", 1)
	case v.Status == http.StatusCreated, v.Status == http.StatusConflict, v.Status == http.StatusInternalServerError:
		o.Report.Count(fmt.Sprintf("second change answered %d", v.Status), 1)
	default:
		o.Report.Violate(check.Violation{Check: "serial-changes", Detail: "a second change was answered " + v.String()})
	}
	o.Logf("  second change: %s", v)
	if v.Status == http.StatusCreated {
		o.recordSecondAdded(m, v.Member.ID, since)
	}
	if err != nil || v.Status == http.StatusInternalServerError { // it may be committed anyway
		for _, other := range o.Cluster.Members {
			if list, err := harness.Admin(other).Members(ctx); other.Running() && err == nil && harness.MemberID(list, m) != "" {
				o.recordSecondAdded(m, harness.MemberID(list, m), since)
				break
			}
		}
	}
	return m, ctx.Err()
}

func (o *operator) recordSecondAdded(m *procs.Member, id string, since time.Duration) {
	o.Cluster.Members = append(o.Cluster.Members, m)
	o.recordAdded(m, id, since)
}

// undoSecondChange removes m if the second change added it. m may be nil.
func (o *operator) undoSecondChange(ctx context.Context, m *procs.Member) error {
	if m == nil || o.ids[m] == "" {
		return nil
	}
	err := o.requestRemove(ctx, m, o.Now())
	o.Cluster.Drop(m)
	return err
}
