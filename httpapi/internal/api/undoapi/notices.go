package undoapi

import (
	"fmt"
	"strings"
)

// notice is a warning in a form that programs can act on; see UndoNotice in the OpenAPI document.
type notice struct {
	Code string   `json:"code"`
	Text string   `json:"text"`
	Keys []string `json:"keys"`
}

func (r *Run) notices() (list []notice) {
	warn := func(condition bool, code string, keys []string, format string, args ...any) {
		if condition {
			list = append(list, notice{Code: code, Text: fmt.Sprintf(format, args...), Keys: r.someOf(keys)})
		}
	}
	change, plan, outside := r.change, r.plan, r.change.Outside
	warn(outside.Unreadable, "unreadable", nil,
		"The change also has keys that you may not read. "+
			"Ask a user who may read and write all of its keys to undo index %s.", outside.Whole)
	warn(outside.Whole != nil && !outside.Unreadable, "outside", outside.Keys,
		"The change also has keys outside %s. To revert all of it: POST %s/undo?index=%s", r.Root, r.api(), outside.Whole)
	warn(len(plan.Moved) > 0, "moved", plan.Moved,
		"The undo will be refused, because it would delete the only copy of values that were moved here. %s", r.cureOfMove())
	warn(len(plan.Conflicts) > 0, "skipped", plan.Conflicts,
		"Keys that have changed since are skipped.")
	warn(len(plan.Expiring) > 0, "expiring", plan.Expiring,
		"Keys that had a TTL, a lease or a directory with a TTL are left alone.")
	warn(plan.Lapsed, "directoryTTL", plan.Expiring,
		"To restore a directory that had a TTL as a permanent one, add withoutTTL=true.")
	warn(len(plan.Unknown) > 0, "unknown", plan.Unknown,
		"The history no longer has all earlier values. Any that are missing can only be restored from a backup.")
	warn(len(plan.Kept) > 0, "kept", plan.Kept,
		"Keys that the change added are kept, because they may be the only copy of values that cannot be restored. "+
			"To delete them anyway, add deleteAdded=true.")
	warn(r.dryRun && plan.Lossy() && !r.partial, "incomplete", nil,
		"The undo will be refused, because it cannot be complete. To revert the other keys, add partial=true.")
	warn(len(change.Busy) > 0, "busy", change.Busy,
		"Keys that change too often to have a history are left alone, at or below %q.", change.Busy)
	warn(len(change.Spared) > 0, "queues", change.Spared,
		"A range leaves %s alone, apart from any settings there. To revert the rest, name the directory of the queue or topic.", strings.Join(change.Spared, " and "))
	warn(len(r.batches) > 1, "notAtomic", nil,
		"The undo took %d batches, so it was not atomic.", len(r.batches))
	warn(r.dryRun && r.keys.Limits().Fit(r.made) < len(r.made), "notAtomic", nil,
		"The undo will probably take several batches, and then it is not atomic.")
	return list
}

// maxDetailKeys bounds the keys of a notice or an error, which are not streamed.
const maxDetailKeys = 1000

// someOf returns the keys that a notice or an error lists. The result is never nil.
func (r *Run) someOf(keys []string) []string {
	return append([]string{}, keys[:min(len(keys), r.limit, maxDetailKeys)]...)
}
