package store

import "strings"

// Scope selects the events of a watcher: those of a key and, with Recursive, those of its
// descendants that are not hidden.
type Scope struct {
	Key       Key
	Recursive bool
	Hidden    bool // with Recursive: hidden nodes, too
}

// Includes reports whether a watcher of s receives e.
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

// relevance says whether a scope includes a change.
type relevance uint8

const (
	irrelevant        relevance = iota
	relevant                    // included
	relevantIfExisted           // included if a node existed at the scope's key
)

// relevance classifies a change without reading any node. It is the only implementation of etcd's
// matching rules, so live events and the history are filtered alike.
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

// hiddenBelow reports whether a component of k strictly below dir starts with an underscore. dir
// must contain k. dir itself may be hidden: a watcher of /_x has asked for it by name.
func hiddenBelow(dir, k Key) bool { return strings.Contains(k.path[len(dir.path):], "/_") }
