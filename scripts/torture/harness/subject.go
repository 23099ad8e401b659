package harness

import (
	"context"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// Subject is what the workloads need of a cluster beside its Endpoints, so that they need not know whether its
// members are processes.
type Subject interface {
	// Members returns the current members.
	Members() []Member
	// Heal starts the members that do not run, and waits until all serve.
	Heal(ctx context.Context) error
	// Digests returns the running hash of every replica. The group of the v3 API is numbered after the key groups.
	Digests(ctx context.Context) ([]check.Digest, error)
}

// Member names a member of a Subject.
type Member struct {
	ID     int // index into Endpoints
	Name   string
	Client string // URL
}

// processes is the Subject of a run that has booted a cluster.
type processes struct{ *Run }

func (p processes) Members() (all []Member) {
	for _, m := range p.Cluster.Members {
		all = append(all, Member{m.ID, m.Name, m.Client})
	}
	return all
}

func (p processes) Digests(ctx context.Context) (all []check.Digest, _ error) {
	for _, m := range p.Cluster.Members {
		groups, err := m.StoreGroups(ctx)
		if err != nil {
			return all, err
		}
		for _, g := range groups {
			all = append(all, check.Digest{Member: m.Name, Group: g.Group, RaftIndex: g.RaftIndex, Hash: g.Hash})
		}
	}
	return all, nil
}
