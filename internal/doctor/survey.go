package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

var versionLabel = regexp.MustCompile(`(?m)^witan_build_info\{.*\bversion="([^"]*)"`)

// Survey asks all members at the same time, and returns them sorted by name.
func Survey(ctx context.Context, asker Asker, list []Identity) []*Member {
	members := make([]*Member, len(list))
	var asking sync.WaitGroup
	for i, m := range list {
		members[i] = &Member{Identity: m, State: StateUnstarted}
		if m.Name != "" {
			members[i].namesake = slices.ContainsFunc(list, func(o Identity) bool { return o.Name == m.Name && o.ID != m.ID })
			asking.Go(func() { members[i].ask(ctx, asker) })
		}
	}
	asking.Wait()
	slices.SortStableFunc(members, func(a, b *Member) int { return strings.Compare(a.Name, b.Name) })
	measureLag(members)
	markSlow(members)
	markCutOff(members)
	for _, m := range members {
		m.CatchUp = catchUpOf(m, members)
	}
	return members
}

func (m *Member) ask(ctx context.Context, asker Asker) {
	m.State = StateUnreachable
	for _, endpoint := range asker.Endpoints(m.Identity) {
		err := m.identify(ctx, asker, endpoint)
		if err == nil {
			m.Endpoint, m.Reason, m.err = endpoint, "", nil
			if m.err = m.read(ctx, asker); m.err != nil {
				m.Reason = m.err.Error()
			}
			return
		}
		if m.err == nil {
			m.Endpoint, m.Reason, m.err = endpoint, err.Error(), err
		}
	}
	switch {
	case errors.Is(m.err, ErrStarting):
		m.State, m.leaderless = StateUnready, true
	case errors.As(m.err, new(responseError)) && slices.Contains(m.ClientURLs, m.Endpoint):
		m.askStarting(ctx, asker)
	}
}

// askStarting finds out whether the member serves only its probes, as it does until it has started.
func (m *Member) askStarting(ctx context.Context, asker Asker) {
	ready, err := m.readiness(ctx, asker)
	if err != nil || !ready.fails("started") {
		return
	}
	m.State, m.Reason, m.leaderless = StateUnready, strings.Join(ready.Reasons, "; "), true
	if resp, err := asker.Ask(ctx, m.Endpoint, metrics); err == nil {
		m.metricsText = string(resp.Body)
	}
}

// readiness is the response of /readyz.
type readiness struct {
	ok      bool
	Reasons []string
	Checks  []struct{ Name, Status string }
}

// fails reports whether one of the named checks has failed.
func (r readiness) fails(names ...string) bool {
	for _, check := range r.Checks {
		if check.Status != "ok" && slices.Contains(names, check.Name) {
			return true
		}
	}
	return false
}

// failsOnly reports whether some of the named checks have failed, and no others that make a member unready.
func (r readiness) failsOnly(names ...string) bool {
	for _, check := range r.Checks {
		if check.Status != "ok" && check.Name != "non_learner" && !slices.Contains(names, check.Name) {
			return false
		}
	}
	return r.fails(names...)
}

// leaderless reports whether the member is not ready for lack of a quorum.
func (r readiness) leaderless() bool {
	return !r.ok && (len(r.Checks) == 0 || r.fails("leader", "quorum"))
}

func (m *Member) readiness(ctx context.Context, asker Asker) (readiness, error) {
	resp, err := asker.Ask(ctx, m.Endpoint, readyz)
	return readinessOf(resp), err
}

func readinessOf(resp Response) (r readiness) {
	_ = json.Unmarshal(resp.Body, &r) // the status is enough
	r.ok = resp.Status == http.StatusOK
	return r
}

// identify checks that it is this member that responds at endpoint.
func (m *Member) identify(ctx context.Context, asker Asker, endpoint string) error {
	sent := time.Now()
	resp, err := asker.Ask(ctx, endpoint, selfStats)
	if err != nil {
		return err
	}
	var self struct {
		ID        string
		StartTime time.Time
	}
	if resp.Status != http.StatusOK {
		return responseError{fmt.Errorf("%s answers with status %d: %.200q", endpoint, resp.Status, resp.Body)}
	} else if json.Unmarshal(resp.Body, &self) != nil || self.ID != m.ID {
		return responseError{fmt.Errorf("another server answers at %s", endpoint)}
	}
	m.started = self.StartTime
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		m.skew = max(time.Until(date), sent.Sub(date)-time.Second, 0) // Date is cut to seconds
	}
	return nil
}

func (m *Member) read(ctx context.Context, asker Asker) error {
	resp, err := asker.Ask(ctx, m.Endpoint, groupStats)
	if err != nil {
		return err
	}
	var stats struct {
		Groups, Added []Replica
		Meta          Replica
		Upgrade       *Upgrade
	}
	if json.Unmarshal(resp.Body, &stats) != nil {
		return responseError{fmt.Errorf("%s is not witan; use 'witanctl cluster-health'", m.Endpoint)}
	}
	m.Groups, m.Added, m.meta, m.Upgrade = stats.Groups, stats.Added, stats.Meta, stats.Upgrade
	if resp, err = asker.Ask(ctx, m.Endpoint, metrics); err != nil {
		return err
	}
	m.readMetrics(string(resp.Body))
	if resp, err = asker.Ask(ctx, m.Endpoint, version); err != nil {
		return err
	}
	var claimed struct{ Etcdserver string }
	_ = json.Unmarshal(resp.Body, &claimed) // without it nothing is said of the version
	m.EtcdVersion = claimed.Etcdserver
	ready, err := m.readiness(ctx, asker)
	if err != nil {
		return err
	}
	if m.State = StateReady; !ready.ok {
		m.State, m.Reason = StateUnready, strings.Join(ready.Reasons, "; ")
		m.ready, m.leaderless = ready, ready.leaderless()
	}
	return nil
}

func (m *Member) readMetrics(text string) {
	m.metricsText, m.metrics = text, map[string]float64{}
	for line := range strings.SplitSeq(text, "\n") {
		value, err := strconv.ParseFloat(line[strings.LastIndex(line, " ")+1:], 64)
		if end := strings.IndexAny(line, "{ "); err == nil && end > 0 {
			m.metrics[line[:end]] += value
		}
	}
	if match := versionLabel.FindStringSubmatch(text); match != nil {
		m.Version = match[1]
	}
	m.SizeBytes = uint64(m.metrics["witan_store_size_bytes"] + m.metrics["witan_raft_log_size_bytes"])
	m.MemoryBytes = uint64(m.metrics["process_resident_memory_bytes"])
	m.Archive = archiveOf(m.metrics)
}

func measureLag(members []*Member) {
	newest := map[string]uint64{}
	for _, m := range members {
		for _, r := range m.Replicas() {
			newest[r.name()] = max(newest[r.name()], r.RaftIndex)
		}
	}
	for _, m := range members {
		for _, r := range m.Replicas() {
			m.Index, m.Lag = max(m.Index, r.Index), m.Lag+newest[r.name()]-r.RaftIndex
		}
	}
}
