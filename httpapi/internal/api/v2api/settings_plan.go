package v2api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// settingsPlan is the difference between a directory and a document.
type settingsPlan struct {
	steps  []undo.Step     // removals first, because they may be in the way
	checks []store.Command // of the keys that the request relies on, and does not write
	after  []undo.Node     // the directory after the steps, in the store's order
	spared []string        // the contenders that are neither removed nor overwritten
}

// plan compares the document with the present nodes, which are in the store's order.
func (p *settingsPut) plan(present []undo.Node) (*settingsPlan, error) {
	removals := p.removals(present, p.prune)
	if obstacle := p.obstacle(present, removals); obstacle != nil {
		return nil, p.explainObstacle(present, obstacle)
	}
	plan := &settingsPlan{spared: removals.spared}
	staying := make(map[string]*undo.Node, len(present))
	for i := range slices.Backward(present) { // a directory is removed after its contents
		old := &present[i]
		if removals.removed[old.Key] {
			plan.steps = append(plan.steps, undo.Step{Old: old})
			continue
		}
		staying[old.Key] = old
		if p.document.nodes[old.Key] == nil {
			plan.after = append(plan.after, *old)
		}
	}
	for _, wanted := range p.document.nodes {
		plan.after = append(plan.after, wanted.Node)
	}
	slices.SortFunc(plan.after, func(a, b undo.Node) int { return undo.ComparePaths(a.Key, b.Key) })
	for i := range plan.after {
		n := &plan.after[i]
		old, wanted := staying[n.Key], p.document.nodes[n.Key]
		switch {
		case old == nil && wanted.filled: // its contents create it
		case old != nil && old.Value != n.Value && isContender(old): // a write would remove its TTL
			plan.spared = append(plan.spared, n.Key)
			*n = *old
		case old == nil, old.Value != n.Value:
			plan.steps = append(plan.steps, undo.Step{Old: old, New: n})
		case n.Dir:
		case wanted != nil, p.view != "" && p.shows(n.Key):
			// Without this check, two requests that write different keys would both succeed, and leave a mix of their documents.
			plan.checks = append(plan.checks, store.Command{Op: store.OpCheck, Key: store.ParseKey(n.Key), PrevIndex: old.Index})
		}
	}
	return plan, nil
}

// shows reports whether a GET with the same "hidden" includes a key.
func (p *settingsPut) shows(key string) bool {
	return p.hidden || !strings.Contains(key[len(p.document.prefix)-1:], "/_")
}

// viewOf returns the view that such a GET has for a directory that exists.
func (p *settingsPut) viewOf(nodes []undo.Node) string {
	encoder := newSettingsEncoder(p.dir)
	for _, n := range nodes {
		if p.shows(n.Key) {
			encoder.add(n)
		}
	}
	return viewOf(encoder.finish())
}

// obstacle returns a node that stays, although the document needs a key in place of that directory or the reverse.
// It returns nil if there is none.
func (p *settingsPut) obstacle(present []undo.Node, removals settingsRemovals) *undo.Node {
	for i, old := range slices.Backward(present) {
		wanted := p.document.nodes[old.Key]
		if wanted != nil && wanted.Dir != old.Dir && !removals.removed[old.Key] {
			return &present[i]
		}
	}
	return nil
}

// explainObstacle advises prune=true only if that clears every obstacle. Otherwise it names one that would remain.
func (p *settingsPut) explainObstacle(present []undo.Node, obstacle *undo.Node) error {
	cure := "delete it first, or add prune=true if the document has all settings"
	pruning := p.removals(present, true)
	if remaining := p.obstacle(present, pruning); remaining != nil {
		obstacle = remaining
		cure = "delete it first, because it has hidden or binary keys, which are not pruned"
		if slices.ContainsFunc(pruning.spared, func(key string) bool { return undo.Within(key, obstacle.Key) }) {
			cure = "give the setting another name, because a lock or an election is in use there"
		}
	}
	rejected := reply.V2Errorf(apierror.V2NotDir, "%s is a key and would become a directory; %s", obstacle.Key, cure)
	if obstacle.Dir {
		rejected = reply.V2Errorf(apierror.V2NotFile, "%s is a directory and would become a key; %s", obstacle.Key, cure)
	}
	rejected.Status = http.StatusConflict
	return rejected
}
