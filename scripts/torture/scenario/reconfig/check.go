package reconfig

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// balanceTimeout is how soon the leaders must be spread evenly over the members.
const balanceTimeout = 60 * time.Second

// check runs the membership checks and then the general ones. The workload must have stopped.
func (o *operator) check(ctx context.Context) error {
	if err := o.Heal(ctx); err != nil {
		return o.NotHealed(ctx, err)
	}
	if err := o.awaitConverged(ctx); err != nil {
		return err
	}
	if err := o.awaitBalanced(ctx); err != nil {
		return err
	}
	o.poller.Stop()
	views, asked := o.poller.Views()
	o.Report.Violate(check.Views(views, o.states)...)
	o.Report.Count("lists of members", asked)
	o.Report.Count("memberships", len(o.states))
	if len(views) < len(o.states) {
		o.Report.MarkInconclusive("only %d different lists of members were seen of %d memberships",
			len(views), len(o.states))
	}
	steps, err := o.loggedSteps()
	if err != nil {
		return err
	}
	o.Report.Violate(check.SerialChanges(steps)...)
	for _, s := range steps {
		o.Report.Count(fmt.Sprintf("steps to %s", s.Kind), 1)
	}
	o.probe.ReportGaps(o.changes)
	o.probe.CheckGaps(o.opt.MaxGap, o.outages)
	return o.clients.Check(ctx, o.watchers, o.probe.Duration())
}

// awaitConverged waits until every member lists the expected members and, for witan, exactly these
// vote in every group.
func (o *operator) awaitConverged(ctx context.Context) error {
	begin := time.Now()
	soon, cancel := context.WithTimeout(ctx, harness.ConvergeTimeout)
	defer cancel()
	for {
		wrong := o.differences(soon)
		if len(wrong) == 0 {
			o.Report.Count("memberships settled", 1)
			o.Report.MaxFigure("membership settled after, worst s", time.Since(begin).Seconds())
			return nil
		}
		if harness.Sleep(soon, 50*time.Millisecond) != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			o.Report.Violate(wrong...)
			return harness.ErrNotHealed
		}
	}
}

// differences returns how the cluster differs from the expected membership.
func (o *operator) differences(ctx context.Context) []check.Violation {
	lists := map[string][]check.Entry{}
	var held []check.Replicas
	for _, m := range o.Cluster.Members {
		if o.ids[m] == "" {
			continue
		}
		list, err := harness.Admin(m).Members(ctx)
		if err != nil {
			return []check.Violation{{Check: "members", Detail: m.Name + " shows no members: " + err.Error()}}
		}
		lists[m.Name] = []check.Entry{}
		for _, e := range list {
			lists[m.Name] = append(lists[m.Name], check.Entry{ID: e.ID, Name: e.Name, Peers: e.PeerURLs, Clients: e.ClientURLs})
		}
		if o.Config.Kind != procs.Witan {
			continue
		}
		shown, err := m.Replicas(ctx)
		if err != nil {
			return []check.Violation{{Check: "replicas", Detail: m.Name + " shows no groups: " + err.Error()}}
		}
		if len(shown) <= o.Config.StoreGroups() {
			return []check.Violation{{Check: "replicas", Detail: m.Name + " does not show all groups"}}
		}
		for _, r := range shown {
			held = append(held, check.Replicas{Asked: m.Name, Group: r.Group, Voters: sorted(r.Voters)})
		}
	}
	return append(check.Lists(lists, o.expectedList()), check.Voters(held, o.expectedIDs())...)
}

// expectedList returns the member list that every member should show.
func (o *operator) expectedList() []check.Entry {
	var out []check.Entry
	for _, m := range o.Cluster.Members {
		if o.ids[m] != "" {
			out = append(out, check.Entry{ID: o.ids[m], Name: m.Name, Peers: []string{m.Peer}, Clients: []string{m.Client}})
		}
	}
	slices.SortFunc(out, func(a, b check.Entry) int { return compareIDs(a.ID, b.ID) })
	return out
}

// compareIDs compares hexadecimal IDs without leading zeros by their value.
func compareIDs(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return slices.Compare([]byte(a), []byte(b))
}

func sorted(ids []string) []string { return slices.Sorted(slices.Values(ids)) }

// awaitBalanced waits until the leaders are spread evenly over the members.
func (o *operator) awaitBalanced(ctx context.Context) error {
	if o.Config.Kind != procs.Witan {
		return nil
	}
	begin := time.Now()
	soon, cancel := context.WithTimeout(ctx, balanceTimeout)
	defer cancel()
	for {
		var leaders []string
		groups, err := o.Cluster.Members[0].Groups(soon)
		for _, g := range groups {
			leaders = append(leaders, g.Leader)
		}
		text, even := check.Balanced(leaders, o.expectedIDs())
		if err == nil && even {
			o.Report.Count("leaders balanced", 1)
			o.Report.MaxFigure("leaders balanced after, worst s", time.Since(begin).Seconds())
			return nil
		}
		if o.Cluster.PassesOver() {
			o.Report.Count("leaders uneven after repeated failures", 1)
			return nil
		}
		if harness.Sleep(soon, 100*time.Millisecond) != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			o.Report.Violate(check.Violation{Check: "balance", Detail: "leaders are not spread evenly: " + text})
			return nil
		}
	}
}

// loggedSteps returns the steps of membership changes from the logs of all members.
func (o *operator) loggedSteps() ([]check.Step, error) {
	var out []check.Step
	for _, m := range o.Cluster.AllMembers() {
		lines, err := m.Lines()
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			if s, ok := parseStep(m.Name, l); ok {
				out = append(out, s)
			}
		}
	}
	return out, nil
}

// parseStep parses a log line of the member named by, if it reports a step of a membership change.
func parseStep(by, line string) (check.Step, bool) {
	const message = "membership step"
	if !strings.Contains(line, message) {
		return check.Step{}, false
	}
	var l struct {
		Time    time.Time `json:"time"`
		Message string    `json:"message"`
		Group   string    `json:"group"`
		Step    string    `json:"step"`
		Member  string    `json:"member"`
	}
	if json.Unmarshal([]byte(line), &l) != nil || l.Message != message {
		return check.Step{}, false
	}
	return check.Step{At: l.Time, By: by, Group: l.Group, Kind: l.Step, Member: l.Member}, true
}
