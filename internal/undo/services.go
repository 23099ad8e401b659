package undo

import (
	"slices"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/service"
)

// spareServiceState returns a row without down records and drains, unless the root is among them, and whether it had
// nothing else. They describe the present: reverting one would send traffic to a host that is under maintenance.
func (c *Change) spareServiceState(row changelist.Row) (_ changelist.Row, onlyState bool) {
	isState := func(e changelist.Edit) bool { return service.IsStateKey(e.Key) }
	hasState := slices.ContainsFunc(row.Edits, isState) || slices.ContainsFunc(row.Expiring, service.IsStateKey)
	if c.Layout != V2 || !hasState || service.IsStateKey(c.Root) {
		return row, false
	}
	row.Edits = slices.DeleteFunc(slices.Clone(row.Edits), isState)
	row.Expiring = slices.DeleteFunc(slices.Clone(row.Expiring), service.IsStateKey)
	return row, len(row.Edits) == 0 && len(row.Expiring) == 0
}
