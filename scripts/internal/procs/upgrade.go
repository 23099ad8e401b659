package procs

import (
	"context"
	"fmt"
	"os"
	"slices"
)

// Upgrade makes the later starts of the member run Config.Binary.
func (m *Member) Upgrade() { m.runsOther = false }

// AwaitingUpgrade returns the members, and after them the gateway, that Config.Upgrade still keeps on OtherBinary.
func (c *Cluster) AwaitingUpgrade() []*Member {
	if !c.config.Upgrade {
		return nil
	}
	return slices.DeleteFunc(c.processes(), func(m *Member) bool { return !m.runsOther })
}

// ClusterVersion asks a witan member for the version of its cluster.
func (m *Member) ClusterVersion(ctx context.Context) (int, error) {
	var answer struct {
		Upgrade struct {
			ClusterVersion int `json:"clusterVersion"`
		} `json:"upgrade"`
	}
	if err := m.GetJSON(ctx, "/v2/stats/groups", &answer); err != nil {
		return 0, err
	}
	if answer.Upgrade.ClusterVersion == 0 {
		return 0, fmt.Errorf("procs: %s does not show its cluster version", m.Name)
	}
	return answer.Upgrade.ClusterVersion, nil
}

// ClusterVersionOf returns the cluster version of a witan binary. Only a running member tells it, so one is
// started for a moment, in a directory below parent.
func ClusterVersionOf(ctx context.Context, binary, parent string) (int, error) {
	dir, err := os.MkdirTemp(parent, "probe-")
	if err != nil {
		return 0, fmt.Errorf("procs: %w", err)
	}
	defer os.RemoveAll(dir)
	c, err := New(Config{Kind: Witan, Binary: binary, Members: 1, Groups: 1, Dir: dir})
	if err != nil {
		return 0, err
	}
	defer c.Close()
	m := c.Members[0]
	if err := m.Start(); err != nil {
		return 0, err
	}
	if err := m.Ready(ctx); err != nil {
		return 0, m.WithLog(err)
	}
	return m.ClusterVersion(ctx)
}
