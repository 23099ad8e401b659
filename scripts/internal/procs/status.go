package procs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// ErrNoLeader means that no member named a running member as its leader.
var ErrNoLeader = errors.New("procs: no leader known")

// Leader waits until some member names a running leader, and returns that leader. For witan it is
// the leader of group 0. If ctx ends first, the error is ErrNoLeader.
func (c *Cluster) Leader(ctx context.Context, kind Kind) (*Member, error) {
	for ctx.Err() == nil {
		for _, m := range c.Members {
			if leader := c.leaderSeenBy(ctx, m, kind); leader != nil {
				return leader, nil
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
	return nil, ErrNoLeader
}

// GroupStatus is one replica as /v2/stats/groups shows it.
type GroupStatus struct {
	Group     int    `json:"group"`
	Leader    string `json:"leader"` // member id, hex
	Term      uint64 `json:"term"`
	RaftIndex uint64 `json:"raftIndex"`
	Index     uint64 `json:"index"`
	Hash      string `json:"hash"`
}

// Groups asks a witan member for the state of its replicas.
func (m *Member) Groups(ctx context.Context) ([]GroupStatus, error) {
	var answer struct {
		Groups []GroupStatus `json:"groups"`
	}
	err := m.GetJSON(ctx, "/v2/stats/groups", &answer)
	return answer.Groups, err
}

// StoreGroups is Groups followed by the added groups, which are numbered on as the seam numbers them.
func (m *Member) StoreGroups(ctx context.Context) ([]GroupStatus, error) {
	var answer struct {
		Groups []GroupStatus `json:"groups"`
		Added  []GroupStatus `json:"added"`
	}
	err := m.GetJSON(ctx, "/v2/stats/groups", &answer)
	for _, g := range answer.Added {
		g.Group = len(answer.Groups)
		answer.Groups = append(answer.Groups, g)
	}
	return answer.Groups, err
}

// Replicas lists the voters of a group as one member sees them. Group is "meta", a number, or the kind
// of an added group.
type Replicas struct {
	Group  string
	Voters []string
}

// Replicas asks a witan member for the voters of each group.
func (m *Member) Replicas(ctx context.Context) ([]Replicas, error) {
	type held struct {
		Group  int      `json:"group"`
		Kind   string   `json:"kind"`
		Voters []string `json:"voters"`
	}
	var answer struct {
		Meta   *held  `json:"meta"`
		Groups []held `json:"groups"`
		Added  []held `json:"added"`
	}
	if err := m.GetJSON(ctx, "/v2/stats/groups", &answer); err != nil {
		return nil, err
	}
	if answer.Meta == nil {
		return nil, fmt.Errorf("procs: %s does not show its meta group", m.Name)
	}
	out := []Replicas{{"meta", answer.Meta.Voters}}
	for _, g := range answer.Groups {
		out = append(out, Replicas{fmt.Sprint(g.Group), g.Voters})
	}
	for _, g := range answer.Added {
		out = append(out, Replicas{g.Kind, g.Voters})
	}
	return out, nil
}

func (c *Cluster) leaderSeenBy(ctx context.Context, m *Member, kind Kind) *Member {
	if !m.Running() {
		return nil
	}
	var id string
	if kind == Witan {
		groups, err := m.Groups(ctx)
		if err != nil || len(groups) == 0 {
			return nil
		}
		id = groups[0].Leader
	} else {
		var self struct {
			LeaderInfo struct {
				Leader string `json:"leader"`
			} `json:"leaderInfo"`
		}
		if m.GetJSON(ctx, "/v2/stats/self", &self) != nil {
			return nil
		}
		id = self.LeaderInfo.Leader
	}
	return c.byID(ctx, m, id)
}

func (c *Cluster) byID(ctx context.Context, asked *Member, id string) *Member {
	list, err := asked.list(ctx)
	if err != nil {
		return nil
	}
	for _, entry := range list {
		for _, m := range c.Members {
			if entry.ID == id && slices.Contains(entry.PeerURLs, m.Peer) && m.Running() {
				return m
			}
		}
	}
	return nil
}

// GetJSON sends a GET request to the member and decodes the answer. It fails after one second, and
// for any status but 200.
func (m *Member) GetJSON(ctx context.Context, path string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.Client+path, nil)
	if err != nil {
		return fmt.Errorf("procs: ask %s: %w", m.Name, err)
	}
	resp, err := secure.HTTPClient().Do(req)
	if err != nil {
		return fmt.Errorf("procs: ask %s: %w", m.Name, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("procs: %s answers %s to %s", m.Name, resp.Status, path)
	}
	if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
		return fmt.Errorf("procs: %s%s: %w", m.Name, path, err)
	}
	return nil
}

// IDs maps member IDs to names, according to the first member that answers.
func (c *Cluster) IDs(ctx context.Context) (map[string]string, error) {
	last := errNotRunning
	for _, asked := range c.Members {
		if !asked.Running() {
			continue
		}
		list, err := asked.list(ctx)
		if err != nil {
			last = err
			continue
		}
		ids := map[string]string{}
		for _, entry := range list {
			for _, m := range c.Members {
				if slices.Contains(entry.PeerURLs, m.Peer) {
					ids[entry.ID] = m.Name
				}
			}
		}
		return ids, nil
	}
	return nil, fmt.Errorf("procs: no member tells the ids: %w", last)
}

// memberEntry is an entry of /v2/members.
type memberEntry struct {
	ID       string   `json:"id"`
	PeerURLs []string `json:"peerURLs"`
}

func (m *Member) list(ctx context.Context) ([]memberEntry, error) {
	var list struct {
		Members []memberEntry `json:"members"`
	}
	err := m.GetJSON(ctx, "/v2/members", &list)
	return list.Members, err
}

// Terms returns the raft term of each of the member's groups. etcd has one.
func (m *Member) Terms(ctx context.Context) ([]uint64, error) {
	if m.config.Kind == Witan {
		groups, err := m.Groups(ctx)
		var out []uint64
		for _, g := range groups {
			out = append(out, g.Term)
		}
		return out, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.Client+"/v2/keys/", nil)
	if err != nil {
		return nil, fmt.Errorf("procs: ask %s: %w", m.Name, err)
	}
	resp, err := secure.HTTPClient().Do(req)
	if err != nil {
		return nil, fmt.Errorf("procs: ask %s: %w", m.Name, err)
	}
	defer resp.Body.Close()
	term, err := strconv.ParseUint(resp.Header.Get("X-Raft-Term"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("procs: term of %s: %w", m.Name, err)
	}
	return []uint64{term}, nil
}
