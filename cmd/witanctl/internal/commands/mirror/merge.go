package mirror

import (
	"iter"
	"path"
	"time"
)

// How a node of the destination can differ from that of the source.
const (
	diffMissing = "missing"
	diffExtra   = "extra"
	diffType    = "type" // a directory on one side, a value on the other
	diffValue   = "value"
	diffTTL     = "ttl"
	diffLease   = "lease" // a key of v3 is on another lease
)

// TTLs are shown in whole seconds and read at different moments. They count as
// equal within ttlTolerance plus a fiftieth of the time left.
const ttlTolerance = 5 * time.Second

// listing yields nodes in the order of their keys, so parents come before their children. An error ends it.
type listing = iter.Seq2[*node, error]

// snapshot is the source at one index, and the destination that it is compared with. It can be merged repeatedly.
type snapshot struct {
	index               uint64
	source, destination listing // without the state's key
	tree                tree    // all nodes of a source of v2
}

// pair is one key as both sides have it.
type pair struct {
	key       string
	want, got *node    // of the source and the destination; nil if missing
	kind      string   // how they differ, or ""
	changes   []change // what makes them equal
	counted   int      // the source's nodes up to and with this one
}

// merge visits the keys of both sides in order, and returns the number of the source's nodes.
func (s snapshot) merge(visit func(pair) error) (size int, err error) {
	nextWant, stopSource := iter.Pull2(s.source)
	defer stopSource()
	nextGot, stopDestination := iter.Pull2(s.destination)
	defer stopDestination()
	var want, got *node
	removed := map[string]bool{}
	for takeWant, takeGot := true, true; err == nil; {
		if takeGot {
			got, err, _ = nextGot()
		}
		if takeWant && err == nil {
			want, err, _ = nextWant()
		}
		if err != nil || want == nil && got == nil {
			break
		}
		var p pair
		if takeWant = got == nil || want != nil && want.key <= got.key; takeWant {
			if p.key, p.want = want.key, want; !want.root {
				size++
			}
		}
		if takeGot = want == nil || got != nil && got.key <= want.key; takeGot {
			p.key, p.got = got.key, got
		}
		p.kind, p.counted = compareNodes(p.want, p.got), size
		p.decide(removed)
		err = visit(p)
	}
	return size, err
}

// decide sets the changes. removed has the directories that earlier changes remove with all below them.
func (p *pair) decide(removed map[string]bool) {
	if p.kind == diffExtra || p.kind == diffType {
		if len(removed) == 0 || !removed[path.Dir(p.key)] {
			p.changes = append(p.changes, change{key: p.key, extra: true})
		}
		if p.got.dir {
			removed[p.key] = true
		}
	}
	if p.kind != "" && p.kind != diffExtra {
		p.changes = append(p.changes, change{key: p.key, node: p.want, implied: p.kind == diffMissing && p.want.parent && !p.want.expires()})
	}
}

func compareNodes(want, got *node) string {
	switch {
	case got == nil:
		return diffMissing
	case want == nil:
		return diffExtra
	case got.dir != want.dir:
		return diffType
	case got.value != want.value:
		return diffValue
	case got.lease != want.lease:
		return diffLease
	case got.deadline.Sub(want.deadline).Abs() > ttlTolerance+want.ttl()/50:
		return diffTTL
	}
	return ""
}
