package store

import "strings"

// Scope is what a watcher watches: a key, and with Recursive everything below
// it but what is hidden there.
type Scope struct {
	Key       Key
	Recursive bool
	Hidden    bool // with Recursive: hidden nodes, too
}

// Includes reports whether e is shown to who watches s. With concern it is the one
// statement of etcd's rules, for live events and for the history alike, so that
// a watcher cannot tell where an event came from.
func (s Scope) Includes(e *Event) bool {
	switch s.relevance(e.Node.Key, e.Action, e.Refresh) {
	case relevant:
		return true
	case relevantIfExisted:
		return e.Removed(s.Key)
	default:
		return false
	}
}

// relevance is what a change means for who watches a scope.
type relevance uint8

const (
	irrelevant        relevance = iota
	relevant                    // it is shown
	relevantIfExisted           // it is shown if it took away a node at the scope's key
)

// relevance tells from the key that changed, and how, without a look at any node.
func (s Scope) relevance(changed Key, a Action, refresh bool) relevance {
	switch {
	case refresh:
		return irrelevant
	case changed == s.Key:
		return relevant
	case s.Key.Contains(changed):
		if s.Recursive && (s.Hidden || !hiddenBelow(s.Key, changed)) {
			return relevant
		}
	case a.Removes() && changed.Contains(s.Key):
		return relevantIfExisted
	}
	return irrelevant
}

// hiddenBelow reports whether a component of k strictly below dir starts with
// an underscore. dir must contain k. Whether dir itself lies in a hidden
// directory does not matter: who watches /_x asked for it.
func hiddenBelow(dir, k Key) bool { return strings.Contains(k.path[len(dir.path):], "/_") }
