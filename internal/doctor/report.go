package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// Report is the body of GET /v2/cluster. openapi/openapi.yaml describes its fields.
type Report struct {
	Self     string         `json:"self"` // the id of the member that reports
	Time     time.Time      `json:"time"`
	Quorum   Quorum         `json:"quorum"`
	Members  []MemberReport `json:"members"`
	Groups   []Group        `json:"groups"`
	Upgrade  *Upgrade       `json:"upgrade,omitempty"`
	Findings Findings       `json:"findings"`
}

// Quorum says whether the member that reports reaches a quorum of every group.
type Quorum struct {
	OK        bool   `json:"ok"`
	Reason    string `json:"reason,omitempty"`
	Voters    int    `json:"voters"` // members that have started and are no learners
	Reachable int    `json:"reachable"`
}

// Group is a raft group, as the member with its newest term sees it.
type Group struct {
	Name   string   `json:"name"`   // the number of a key group, "meta", or the kind of an added group
	Leader string   `json:"leader"` // empty if none is known
	Term   uint64   `json:"term"`
	Voters []string `json:"voters"`
}

// metaKind is the name of the group that has the members and users.
const metaKind = "meta"

// Examine is Survey and Diagnose for the member self. fetch returns what Collect has returned on a
// member, and must return when ctx ends.
func Examine(ctx context.Context, self string, list []Identity, fetch func(ctx context.Context, id string) (Responses, error)) Report {
	report := Report{Self: self, Time: time.Now().UTC(), Members: []MemberReport{}}
	asker := newInside(ctx, list, fetch)
	members := Survey(ctx, asker, list)
	own := &Member{Identity: Identity{ID: self}, Reason: "it is no longer a member"}
	if i := slices.IndexFunc(members, func(m *Member) bool { return m.ID == self }); i >= 0 {
		own = members[i]
	}
	for _, m := range members {
		m.askedBy = own
		report.Members = append(report.Members, m.report())
	}
	report.Quorum, report.Groups, report.Upgrade = quorumOf(own, members), groupsOf(members), BestView(members)
	report.Findings = Diagnose(ctx, asker, members, nil)
	return report
}

func quorumOf(own *Member, members []*Member) Quorum {
	q := Quorum{OK: own.Responded() && !own.leaderless}
	for _, m := range members {
		if m.IsLearner || m.State == StateUnstarted {
			continue
		}
		if q.Voters++; m.State != StateUnreachable {
			q.Reachable++
		}
	}
	switch needed := q.Voters/2 + 1; {
	case q.OK:
	case q.Reachable < needed:
		q.Reason = fmt.Sprintf("%s reaches %d of %d voting members, and needs %d", own.label(), q.Reachable, q.Voters, needed)
	default:
		q.Reason = own.label() + " is not ready: " + cmp.Or(own.Reason, "it has not joined yet")
	}
	return q
}

// groupsOf returns the key groups, the added groups, and the meta group.
func groupsOf(members []*Member) []Group {
	groups, at := []Group{}, map[string]int{}
	see := func(r Replica) {
		seen := Group{r.name(), r.Leader, r.Term, append([]string{}, r.Voters...)}
		i, known := at[seen.Name]
		switch {
		case !known:
			at[seen.Name], groups = len(groups), append(groups, seen)
		case seen.Term > groups[i].Term || seen.Term == groups[i].Term && groups[i].Leader == "":
			groups[i] = seen
		}
	}
	for _, m := range members {
		for _, r := range m.Replicas() {
			see(r)
		}
	}
	for _, m := range members {
		if meta := m.meta; m.Responded() {
			meta.Kind = metaKind
			see(meta)
		}
	}
	return groups
}
