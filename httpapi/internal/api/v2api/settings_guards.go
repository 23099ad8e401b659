package v2api

import (
	"maps"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// guards returns the checks that fail the batch of a plan if something that the plan relies on has changed. The steps
// guard their own keys, in the given number of operations.
//
// A merge relies only on the document's keys and lists, so other writers in the directory need not disturb it.
func (p *settingsPut) guards(plan *settingsPlan, present []undo.Node, stepOps int) []store.Command {
	if p.keysOnly {
		return plan.checks
	}
	dirs := map[string]bool{}
	for list := range p.document.lists {
		if _, nested := p.document.lists.Find(list); !nested {
			dirs[p.document.prefix+parentOf(list)+"/"] = true
		}
	}
	isMerge := !p.prune && p.view == ""
	if !isMerge || len(dirs)+len(plan.checks)+stepOps > store.MaxBatchOps {
		return []store.Command{checkDir(p.dir, present)}
	}
	var guards []store.Command
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		guards = append(guards, checkDir(store.ParseKey(dir), present))
	}
	return append(guards, plan.checks...)
}

// checkDir returns the check that the keys below dir are still those among the present nodes.
func checkDir(dir store.Key, present []undo.Node) store.Command {
	check := store.Command{Op: store.OpCheckDir, Key: dir}
	prefix := settingsPrefix(dir)
	for i := range present {
		if n := &present[i]; !n.Dir && strings.HasPrefix(n.Key, prefix) && !isContender(n) {
			check.Keys++
			check.PrevIndex = max(check.PrevIndex, n.Index)
		}
	}
	return check
}
