package v2api

import (
	"slices"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/undo"
)

// A PUT of settings removes a node that the document lacks for one of two reasons:
//
//   - It belongs to an item of a list that the document has, even as a hidden key; see flatten.Lists.
//   - The request has prune=true. Sending back the "values" of a GET must change nothing, so what they leave out
//     stays: hidden keys, keys that are not UTF-8, and empty directories that are not in the way.
//
// Neither removes the contenders of a lock or an election, or what members record about services.

// settingsRemovals says which of the present nodes a PUT removes.
type settingsRemovals struct {
	removed map[string]bool
	spared  []string // the contenders that would otherwise be removed, in the store's order
}

// removals takes the present nodes in the store's order.
func (p *settingsPut) removals(present []undo.Node, prune bool) settingsRemovals {
	r := settingsRemovals{removed: map[string]bool{}}
	shrunk := map[string]bool{}                  // directories that lose a node
	occupied := map[string]bool{}                // directories in which a node stays
	for _, n := range slices.Backward(present) { // the contents of a directory come first
		switch {
		case occupied[n.Key], !p.discards(n, prune, shrunk[n.Key]):
			occupied[parentOf(n.Key)] = true
		case isContender(&n):
			r.spared = append(r.spared, n.Key)
			occupied[parentOf(n.Key)] = true
		default:
			r.removed[n.Key] = true
			shrunk[parentOf(n.Key)] = true
		}
	}
	slices.Reverse(r.spared)
	return r
}

func isContender(n *undo.Node) bool { return !n.Dir && contender.Is(n.Key, n.TTL, n.Lease) }

// discards reports whether the request has no use for a key, or for a directory in which nothing stays. emptied
// tells such a directory from one that was empty before.
func (p *settingsPut) discards(n undo.Node, prune, emptied bool) bool {
	inList := p.document.isInList(n.Key)
	switch wanted := p.document.nodes[n.Key]; {
	case !inList && !prune:
		return false
	case service.IsStateKey(n.Key) && !service.IsStateKey(p.dir.String()):
		return false
	case wanted != nil:
		return wanted.Dir != n.Dir
	case inList:
		return true
	case !p.shows(n.Key):
		return false
	case n.Dir:
		return emptied || p.document.isBelowValue(n.Key)
	}
	return utf8.ValidString(n.Key[len(p.document.prefix):]) && utf8.ValidString(n.Value)
}
