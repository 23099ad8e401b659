package flat

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"weak"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// sortedChanges is the list of changes of one revision, in key order.
type sortedChanges struct {
	revision uint64
	changes  []placedChange
}

type placedChange struct {
	key   string
	place int32 // among the events of the revision
	kind  mvccpb.Event_EventType
}

// addLongRevision adds the matching events of a revision whose list is stored in pieces.
func (p *eventPage) addLongRevision(revision uint64, record *historyRecord) error {
	sorted, err := p.sortChanges(revision, record)
	if err != nil {
		return err
	}
	from := p.records.Start[len(recordSpace):]
	changes := sorted.changes
	changes = changes[sort.Search(len(changes), func(i int) bool { return changes[i].key >= from }):]
	changes = changes[:sort.Search(len(changes), func(i int) bool { return !p.matches(changes[i].key, false) })]
	if err := p.checkSize(revision, len(changes)*eventOverhead); err != nil {
		return err
	}
	changes = slices.Clone(changes)
	slices.SortFunc(changes, func(a, b placedChange) int { return cmp.Compare(a.place, b.place) })
	p.examined += len(changes)
	add := func(c *indexedChange) error { return p.addEvent(revision, c.kind, c.key()) }
	for part := range slices.Chunk(changes, p.store.limits.batch) {
		batch := make([]*indexedChange, len(part))
		for i, c := range part {
			batch[i] = &indexedChange{stored: recordSpace + c.key, revision: int64(revision), kind: c.kind}
		}
		if err := p.eachPrefetched(batch, add); err != nil {
			return err
		}
	}
	return nil
}

func (p *eventPage) sortChanges(revision uint64, record *historyRecord) (*sortedChanges, error) {
	x := &p.store.events
	x.sorting.Lock()
	defer x.sorting.Unlock()
	if sorted := x.long.Value(); sorted != nil && sorted.revision == revision {
		return sorted, nil
	}
	list, err := p.changes(revision, record)
	if err != nil {
		return nil, err
	}
	sorted := &sortedChanges{revision: revision}
	err = readChanges(list, func(kind mvccpb.Event_EventType, key string) error {
		sorted.changes = append(sorted.changes, placedChange{strings.Clone(key), int32(len(sorted.changes)), kind})
		return nil
	})
	if err != nil {
		return nil, err
	}
	p.examined += len(sorted.changes)
	slices.SortFunc(sorted.changes, func(a, b placedChange) int { return strings.Compare(a.key, b.key) })
	x.long = weak.Make(sorted)
	return sorted, nil
}
