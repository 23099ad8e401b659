package status

import (
	"cmp"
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

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// The states of a member.
const (
	stateReady       = "ready"
	stateUnready     = "unready"
	stateUnreachable = "unreachable"
	stateUnstarted   = "unstarted"
)

var versionLabel = regexp.MustCompile(`(?m)^witan_build_info\{.*\bversion="([^"]*)"`)

// member is the status that one member reports.
type member struct {
	client.Member
	State       string     `json:"state"`
	Reason      string     `json:"reason,omitempty"` // why it is not ready
	Endpoint    string     `json:"endpoint,omitempty"`
	Version     string     `json:"version,omitempty"`
	EtcdVersion string     `json:"etcdVersion,omitempty"` // that /version claims
	Index       uint64     `json:"index"`
	Lag         uint64     `json:"lag"` // log entries behind the most advanced replicas
	SizeBytes   uint64     `json:"sizeBytes"`
	MemoryBytes uint64     `json:"memoryBytes"`
	Groups      []replica  `json:"groups,omitempty"`
	Added       []replica  `json:"added,omitempty"`
	Upgrade     *upgrade   `json:"upgrade,omitempty"`
	V3          *flatSpace `json:"v3,omitempty"` // only for status with --api 3

	err         error // why it is unreachable
	leaderless  bool  // it is not ready for lack of a quorum
	metricsText string
	metrics     map[string]float64 // summed over their labels
	skew        time.Duration      // the least by which its clock differs from ours
}

// replica is one entry of /v2/stats/groups.
type replica struct {
	Kind      string   `json:"kind,omitempty"` // of an added group
	Group     int      `json:"group"`
	Leader    string   `json:"leader"`
	Term      uint64   `json:"term"`
	RaftIndex uint64   `json:"raftIndex"`
	Index     uint64   `json:"index"`
	Hash      string   `json:"hash"`
	Voters    []string `json:"voters"`
	Skipped   uint64   `json:"skippedEntries"`
}

// name returns the number of a key group, or the kind of an added one.
func (r *replica) name() string { return cmp.Or(cli.Printable(r.Kind), strconv.Itoa(r.Group)) }

// levelWith reports whether two replicas have applied the same log entries.
func (r *replica) levelWith(o replica) bool {
	return o.name() == r.name() && o.RaftIndex == r.RaftIndex
}

// differs reports whether two replicas should hold the same data, and do not.
func (r *replica) differs(o replica) bool { return r.levelWith(o) && o.Hash != r.Hash }

// replicas returns those of the key groups and of the added groups.
func (m *member) replicas() []replica { return slices.Concat(m.Groups, m.Added) }

// survey asks all members at the same time, and returns them sorted by name.
func survey(ctx context.Context, c *cli.Cluster) ([]*member, error) {
	list, err := c.Members(ctx)
	if err != nil {
		return nil, cli.Failf(cli.ExitConnection, "%w", err)
	}
	if witan, err := c.IsWitan(ctx); err == nil && !witan {
		return nil, fmt.Errorf("this command %w; try 'witanctl cluster-health'", client.ErrNeedsWitan)
	}
	members := make([]*member, len(list))
	var asking sync.WaitGroup
	for i, m := range list {
		members[i] = &member{Member: m, State: stateUnstarted}
		if m.Name != "" {
			asking.Go(func() { members[i].ask(ctx, c) })
		}
	}
	asking.Wait()
	slices.SortStableFunc(members, func(a, b *member) int { return strings.Compare(a.Name, b.Name) })
	measureLag(members)
	return members, ctx.Err()
}

// label names the member for a person.
func (m *member) label() string { return cli.Printable(cmp.Or(m.Name, m.ID)) }

func (m *member) ask(ctx context.Context, c *cli.Cluster) {
	m.State = stateUnreachable
	// Behind a mapped port, a given endpoint works where the advertised one does not.
	for _, endpoint := range slices.Concat(m.ClientURLs, c.Endpoints()) {
		err := m.identify(ctx, c, endpoint)
		if err == nil {
			m.Endpoint, m.Reason, m.err = endpoint, "", nil
			if m.err = m.read(ctx, c); m.err != nil {
				m.Reason = m.err.Error()
			}
			return
		}
		if m.err == nil {
			m.Endpoint, m.Reason, m.err = endpoint, err.Error(), err
		}
	}
	if errors.As(m.err, new(answerError)) && slices.Contains(m.ClientURLs, m.Endpoint) {
		m.askStarting(ctx, c)
	}
}

// askStarting finds out whether the member answers only its probes, as it does until it has started.
func (m *member) askStarting(ctx context.Context, c *cli.Cluster) {
	ready, err := m.readiness(ctx, c)
	if err != nil || !ready.fails("started") {
		return
	}
	m.State, m.Reason, m.leaderless = stateUnready, strings.Join(ready.Reasons, "; "), true
	if answer, err := c.Probe(ctx, m.Endpoint, "/metrics"); err == nil {
		m.metricsText = string(answer.Body)
	}
}

// readiness is the answer of /readyz.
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

func (m *member) readiness(ctx context.Context, c *cli.Cluster) (r readiness, err error) {
	answer, err := c.Probe(ctx, m.Endpoint, "/readyz?verbose")
	_ = json.Unmarshal(answer.Body, &r) // the status is enough
	r.ok = answer.Status == http.StatusOK
	return r, err
}

// identify checks that it is this member that answers at endpoint.
func (m *member) identify(ctx context.Context, c *cli.Cluster, endpoint string) error {
	sent := time.Now()
	answer, err := c.Probe(ctx, endpoint, "/v2/stats/self")
	if err != nil {
		return err
	}
	var self struct{ ID string }
	if answer.Status != http.StatusOK {
		return answerError{fmt.Errorf("%s answers with status %d: %.200q", endpoint, answer.Status, answer.Body)}
	} else if json.Unmarshal(answer.Body, &self) != nil || self.ID != m.ID {
		return answerError{fmt.Errorf("another server answers at %s", endpoint)}
	}
	if date, err := http.ParseTime(answer.Header.Get("Date")); err == nil {
		m.skew = max(time.Until(date), sent.Sub(date)-time.Second, 0) // Date is cut to seconds
	}
	return nil
}

func (m *member) read(ctx context.Context, c *cli.Cluster) error {
	answer, err := c.Probe(ctx, m.Endpoint, "/v2/stats/groups")
	if err != nil {
		return err
	}
	var stats struct {
		Groups, Added []replica
		Upgrade       *upgrade
	}
	if json.Unmarshal(answer.Body, &stats) != nil {
		return answerError{fmt.Errorf("%s is not witan; use 'witanctl cluster-health'", m.Endpoint)}
	}
	m.Groups, m.Added, m.Upgrade = stats.Groups, stats.Added, cmp.Or(stats.Upgrade, knowsNoVersions())
	if answer, err = c.Probe(ctx, m.Endpoint, "/metrics"); err != nil {
		return err
	}
	m.readMetrics(string(answer.Body))
	if answer, err = c.Probe(ctx, m.Endpoint, "/version"); err != nil {
		return err
	}
	var claimed struct{ Etcdserver string }
	_ = json.Unmarshal(answer.Body, &claimed) // without it nothing is said of the version
	m.EtcdVersion = claimed.Etcdserver
	ready, err := m.readiness(ctx, c)
	if err != nil {
		return err
	}
	if m.State = stateReady; !ready.ok {
		m.State, m.Reason = stateUnready, strings.Join(ready.Reasons, "; ")
		m.leaderless = len(ready.Checks) == 0 || ready.fails("leader", "quorum")
	}
	return nil
}

func (m *member) readMetrics(text string) {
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
}

func measureLag(members []*member) {
	newest := map[string]uint64{}
	for _, m := range members {
		for _, r := range m.replicas() {
			newest[r.name()] = max(newest[r.name()], r.RaftIndex)
		}
	}
	for _, m := range members {
		for _, r := range m.replicas() {
			m.Index, m.Lag = max(m.Index, r.Index), m.Lag+newest[r.name()]-r.RaftIndex
		}
	}
}
