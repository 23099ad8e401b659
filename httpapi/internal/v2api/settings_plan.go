package v2api

import (
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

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
}

// plan compares the document with the present nodes, which are in the store's order.
func (p *settingsPut) plan(present []undo.Node) (*settingsPlan, error) {
	plan := &settingsPlan{}
	removed := p.pruned(present)
	staying := make(map[string]*undo.Node, len(present))
	for i := range slices.Backward(present) { // a directory is removed after its contents
		old := &present[i]
		wanted := p.document.nodes[old.Key]
		switch {
		case removed[old.Key]:
			plan.steps = append(plan.steps, undo.Step{Old: old})
		case wanted == nil:
			plan.after = append(plan.after, *old)
			staying[old.Key] = old
		case wanted.Dir != old.Dir:
			return nil, p.inTheWay(old)
		default:
			staying[old.Key] = old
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
		case old != nil && old.Value != n.Value && p.view != "" && !p.shows(n.Key):
			return nil, reply.V2Errorf(apierror.V2InvalidField,
				`the document overwrites %s, which "view" does not cover; add hidden=true, also to the request that returns the view`, n.Key)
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

// pruned returns the keys that prune=true removes. Sending back the "values" of a GET must change nothing, so what
// they leave out stays: hidden keys, keys that are not UTF-8, and empty directories that are not in the way.
func (p *settingsPut) pruned(present []undo.Node) map[string]bool {
	if !p.prune {
		return nil
	}
	removed := map[string]bool{}
	shrunk := map[string]bool{}   // directories that lose a node
	occupied := map[string]bool{} // directories in which a node stays
	for _, n := range slices.Backward(present) {
		switch wanted := p.document.nodes[n.Key]; {
		case occupied[n.Key]:
		case wanted != nil:
			removed[n.Key] = wanted.Dir != n.Dir
		case !p.shows(n.Key):
		case n.Dir:
			removed[n.Key] = shrunk[n.Key] || p.isBelowValue(n.Key)
		default:
			removed[n.Key] = utf8.ValidString(n.Key[len(p.document.prefix):]) && utf8.ValidString(n.Value)
		}
		if removed[n.Key] {
			shrunk[parentOf(n.Key)] = true
		} else {
			occupied[parentOf(n.Key)] = true
		}
	}
	return removed
}

// isBelowValue reports whether the document has a value in place of a directory above key.
func (p *settingsPut) isBelowValue(key string) bool {
	for dir := parentOf(key); dir != ""; dir = parentOf(dir) {
		if wanted := p.document.nodes[dir]; wanted != nil {
			return !wanted.Dir
		}
	}
	return false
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

func (p *settingsPut) inTheWay(old *undo.Node) error {
	cure := "delete it first, or add prune=true if the document has all settings"
	if p.prune {
		cure = "delete it first, because it has hidden or binary keys, which are not pruned"
	}
	rejected := reply.V2Errorf(apierror.V2NotDir, "%s is a key and would become a directory; %s", old.Key, cure)
	if old.Dir {
		rejected = reply.V2Errorf(apierror.V2NotFile, "%s is a directory and would become a key; %s", old.Key, cure)
	}
	rejected.Status = http.StatusConflict
	return rejected
}
