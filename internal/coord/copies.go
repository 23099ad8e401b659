package coord

import (
	"context"
	"path"
	"strings"
)

// A queue or topic that was copied from another cluster can have IDs above this cluster's index. A new job would then
// overtake the copies, and subscribers would skip them, so members refuse to add to it. They recognize such a write by
// its keys, whichever route it takes: a client would need a second request to check for itself.

// HeaderPush marks a client's request as a write of Queue.Push. A queue can be in any directory, where its keys look
// like the in-order keys of any other program, which a member must accept as etcd does.
const HeaderPush = "X-Witan-Push"

type pushKey struct{}

// WithPush marks the writes under ctx as those of Queue.Push.
func WithPush(ctx context.Context) context.Context { return context.WithValue(ctx, pushKey{}, true) }

// IsPush reports whether ctx is marked by WithPush.
func IsPush(ctx context.Context) bool { return ctx.Value(pushKey{}) != nil }

// Sequence is a queue or a topic.
type Sequence struct {
	Dir     string
	IsQueue bool
}

// SequenceOf returns the queue or topic for which a Set or an Append takes a new ID.
func SequenceOf(ctx context.Context, kind Kind, key string) (_ Sequence, found bool) {
	if kind == Set { // a copy of a queue writes this key too, and must not be refused
		dir, takesID := strings.CutSuffix(key, "/"+delayedDir+"/"+nextIDName)
		return Sequence{Dir: dir, IsQueue: true}, takesID && IsPush(ctx)
	}
	parent, name := path.Dir(key), nameOf(key)
	inQueue := IsPush(ctx) || strings.HasPrefix(parent, QueuesDir+"/")
	switch {
	case name == jobsDir && inQueue:
		return Sequence{Dir: parent, IsQueue: true}, true
	case name == linksDir:
		return Sequence{Dir: parent}, true
	}
	return Sequence{Dir: key}, strings.HasPrefix(key, TopicsDir+"/") && !strings.Contains(key, "/_")
}

// Probe finds an ID above an index with one short read: that of the first key in Dir after a name.
type Probe struct {
	Dir     string
	delayed bool
}

// Probes returns a Probe for each directory in which s keeps jobs or messages.
func (s Sequence) Probes() []Probe {
	if !s.IsQueue {
		return []Probe{{Dir: s.Dir}}
	}
	return []Probe{{Dir: child(s.Dir, jobsDir)}, {Dir: child(s.Dir, failedDir)}, {Dir: child(s.Dir, delayedDir), delayed: true}}
}

// After returns the name after which to read, or "" for the first key. Delayed jobs sort by their time, so the one
// that is due next stands for all.
func (p Probe) After(index uint64) string {
	if p.delayed {
		return ""
	}
	return ID(index) + "~" // also after the names of freeID
}

// IsAbove reports whether the name of a key has an ID above index.
func (p Probe) IsAbove(name string, index uint64) bool {
	if p.delayed {
		d, _ := parseDelayed(Node{Key: name})
		name = d.id
	}
	name, _, _ = strings.Cut(name, "-") // see freeID
	id, ok := ParseID(name)
	return ok && id > index
}

// Cure tells a user how to make the IDs of s fit the cluster.
func (s Sequence) Cure() string {
	if strings.HasPrefix(s.Dir, QueuesDir+"/") || strings.HasPrefix(s.Dir, TopicsDir+"/") {
		return `stop any mirror, then dump the directory, remove it and load it with witanctl load --renumber; see "Copies of queues and topics" in docs/queues.md`
	}
	return `raise the cluster's indexes with a backup and a restore; see "Indexes" in docs/migrate.md`
}
