package doctor

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/util/shell"
)

// Comparison says which clusters serve some endpoints. An endpoint that responds without naming its cluster, such as
// a starting member or a metrics port, is left out.
type Comparison struct {
	Clusters [][]string // the endpoints of each, the cluster with most members first
	silent   []sighting
	starting []string
}

// AskFunc is Asker.Ask.
type AskFunc func(ctx context.Context, endpoint string, q Question) (Response, error)

// sighting is what one endpoint says about its cluster. What it does not say is empty.
type sighting struct {
	endpoint, cluster string
	err               error
	starting          bool
	list              struct{ Members []Identity }
	self              struct{ ID, StartTime string }
	stats             struct{ Origin origin.Origin }
}

func sight(ctx context.Context, ask AskFunc, endpoint string) sighting {
	resp, err := ask(ctx, endpoint, Question{Path: "/v2/members"})
	s := sighting{endpoint: endpoint, err: err}
	if resp.Status == http.StatusServiceUnavailable {
		ready, _ := ask(ctx, endpoint, readyz)
		s.starting = readinessOf(ready).fails("started")
	}
	if err != nil || !resp.decode(&s.list) {
		return s
	}
	s.cluster = resp.Header.Get("X-Etcd-Cluster-Id")
	for q, into := range map[Question]any{selfStats: &s.self, groupStats: &s.stats} {
		if resp, err := ask(ctx, endpoint, q); err == nil {
			resp.decode(into)
		}
	}
	return s
}

// contradicts reports whether two endpoints cannot be of one cluster. A recovery keeps the cluster id, and a clone
// keeps the founding too.
func (s sighting) contradicts(o sighting) bool {
	twins := s.self.ID == o.self.ID && differ(s.self.StartTime, o.self.StartTime)
	return differ(s.cluster, o.cluster) || differ(s.stats.Origin.Founding, o.stats.Origin.Founding) || twins || s.excludes(o) || o.excludes(s)
}

// excludes reports whether s is of a cluster of one member, which is not o. A longer list may be stale.
func (s sighting) excludes(o sighting) bool {
	return len(s.list.Members) == 1 && differ(s.list.Members[0].ID, o.self.ID)
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// Compare asks all endpoints at the same time, if there are several.
func Compare(ctx context.Context, ask AskFunc, endpoints []string) (c Comparison) {
	if len(endpoints) < 2 {
		return c
	}
	all := make([]sighting, len(endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range endpoints {
		asking.Go(func() { all[i] = sight(ctx, ask, endpoint) })
	}
	asking.Wait()
	slices.SortStableFunc(all, func(a, b sighting) int { return len(b.list.Members) - len(a.list.Members) })
	var clusters [][]sighting
	for _, s := range all {
		switch i := slices.IndexFunc(clusters, func(seen []sighting) bool { return !slices.ContainsFunc(seen, s.contradicts) }); {
		case s.err != nil:
			c.silent = append(c.silent, s)
		case s.starting:
			c.starting = append(c.starting, s.endpoint)
		case s.cluster == "":
		case i < 0:
			clusters, c.Clusters = append(clusters, []sighting{s}), append(c.Clusters, []string{s.endpoint})
		default:
			clusters[i], c.Clusters[i] = append(clusters[i], s), append(c.Clusters[i], s.endpoint)
		}
	}
	return c
}

// CompareWith is Compare for the given endpoints and those of a Survey. It does not wait again for a silent member.
func CompareWith(ctx context.Context, ask AskFunc, given []string, members []*Member) Comparison {
	endpoints := slices.Clone(given)
	for _, m := range members {
		endpoints = slices.DeleteFunc(endpoints, func(e string) bool { return e == m.Endpoint })
		if m.Responded() || errors.As(m.err, new(responseError)) {
			endpoints = append(endpoints, m.Endpoint)
		}
	}
	c := Compare(ctx, ask, endpoints)
	c.starting = slices.DeleteFunc(c.starting, func(e string) bool { // a member has a finding of its own
		return slices.ContainsFunc(members, func(m *Member) bool { return m.Endpoint == e })
	})
	return c
}

// Err returns an error if there are several clusters.
func (c Comparison) Err() error {
	if len(c.Clusters) < 2 {
		return nil
	}
	return fmt.Errorf("%s; 'witanctl doctor' says what to do", c.describe())
}

func (c Comparison) describe() string {
	var sides []string
	for _, endpoints := range c.Clusters {
		sides = append(sides, shell.Printable(strings.Join(endpoints, ",")))
	}
	return fmt.Sprintf("the endpoints belong to %d different clusters: %s", len(sides), strings.Join(sides, " against "))
}

// WithEndpoints adds the findings of CompareWith. Several clusters come first, because they explain others. f is not changed.
func (f Findings) WithEndpoints(c Comparison) Findings {
	found := Findings{}
	if c.Err() != nil {
		found.add(Problem, c.describe(), "Each cluster stores its own data. If they should be one cluster, choose which to keep, and back up the others. "+
			"Stop their members, move their data directories aside, and start them with a --join that points to the cluster that you keep. "+
			`Without a cluster key, follow "Add or replace a member" in docs/without-key.md.`)
	}
	for _, s := range c.silent {
		found.add(Warning, fmt.Sprintf("the endpoint %s does not respond: %v", s.endpoint, s.err),
			"If a member or a gateway should run there, start it; if it exits, its log says what to do. Otherwise, remove the address from your list of endpoints.")
	}
	for _, endpoint := range c.starting {
		found.add(Warning, "the endpoint "+endpoint+" is starting, and the cluster lists no member there",
			"If it is joining or changing its address, wait; its log says what it is waiting for. If the same member already runs elsewhere on a copy of the data directory, stop this process and remove it from your list of endpoints.")
	}
	return append(found, f...).sorted()
}
