package membership

import (
	"context"

	"github.com/witan-kv/witan/internal/formats"
)

// renumber records the index and revision at which a restored cluster starts. The first proposal wins.
// Older login tokens become invalid.
func (t *Table) renumber(cmd *command) result {
	if t.ClusterVersion() < formats.ClusterContinuity {
		return result{status: versionTooLow, reason: "the cluster's version does not allow a first number"}
	}
	if t.FirstNumber == 0 {
		t.FirstNumber, t.V3Auth = cmd.FirstNumber, t.V3Auth.Renumbered(cmd.FirstNumber)
	}
	return result{status: done}
}

// Renumber sets Table.FirstNumber, unless another member has. The cluster must have begun at version 3,
// and its users must have been seeded.
func (m *Manager) Renumber(ctx context.Context, number uint64) error {
	_, err := m.propose(ctx, &command{Op: opRenumber, FirstNumber: number})
	return err
}
