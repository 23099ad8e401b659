package trees

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/coord"
)

// The ids of jobs and messages are indexes, and new ones must come after them. So those of a cluster that was
// further than this one get lower ids. The new ids depend only on the file, so a second run finds them again.

// numbered is a wanted node of a queue or a topic that holds an index.
type numbered struct {
	coord.Numbered
	node     treefile.Node // without a key if it is left out
	position int           // in the wanted tree
}

func (n numbered) isItem() bool { return n.Part == coord.PartJob || n.Part == coord.PartMessage }

// fitIDs returns wanted with queues and topics that work in the cluster. Without renumber it fails if they would not.
func (r *review) fitIDs(ctx context.Context, s kvclient.Client, wanted *treefile.Tree) (*treefile.Tree, error) {
	if wanted.Layout != treefile.V2 {
		return wanted, nil
	}
	byDir, highest := findNumbered(wanted)
	if id, ok := coord.ParseID(path.Base(highest)); ok {
		if _, index, err := readNodes(ctx, s, highest); err == nil && id > index { // the comparison reports an error
			r.app.Warnf("Warning: the cluster is at index %d, so new in-order keys will sort before %q, and can find their names taken; "+
				"see \"Indexes\" in docs/migrate.md.", index, highest)
		}
	}
	changed := map[int]treefile.Node{}
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		if slices.ContainsFunc(r.spared, func(top string) bool { return treefile.Within(dir, top) }) {
			continue
		}
		fitted, err := r.fitDir(ctx, s, max(dir, wanted.Root), byDir[dir]) // one is below the other
		if err != nil {
			return nil, err
		}
		for _, n := range fitted {
			if n.node != wanted.At(n.position) {
				changed[n.position] = n.node
			}
		}
	}
	if len(changed) == 0 {
		return wanted, nil
	}
	var nodes treefile.Builder
	for i := range wanted.Len() {
		if n, ok := changed[i]; !ok {
			nodes.Add(wanted.At(i))
		} else if n.Key != "" {
			nodes.Add(n)
		}
	}
	return wanted.WithNodes(&nodes), nil
}

// findNumbered returns the nodes of each queue and topic in order, and the highest of all other in-order keys.
func findNumbered(wanted *treefile.Tree) (byDir map[string][]numbered, highest string) {
	byDir = map[string][]numbered{}
	for i := range wanted.Len() {
		n := wanted.At(i)
		if k, ok := coord.ParseNumbered(n.Key); ok && !n.Dir && n.Key != wanted.Root { // the root cannot get another name
			byDir[k.Dir] = append(byDir[k.Dir], numbered{k, n, i})
		} else if _, ok := coord.ParseID(path.Base(n.Key)); ok && path.Base(n.Key) > path.Base(highest) {
			highest = n.Key
		}
	}
	return byDir, highest
}

func readNodes(ctx context.Context, s kvclient.Client, root string) (map[string]treefile.Node, uint64, error) {
	nodes := map[string]treefile.Node{}
	index, err := s.Walk(ctx, root, kvclient.WalkOptions{Hidden: true}, func(n treefile.Node) error {
		nodes[n.Key] = n
		return nil
	})
	if kvclient.IsMissing(err) {
		err = nil
	}
	return nodes, index, err
}

// fitDir returns the nodes of one queue or topic, which are below root, as they are to be written. With nil they stay as they are.
func (r *review) fitDir(ctx context.Context, s kvclient.Client, root string, nodes []numbered) ([]numbered, error) {
	current, index, err := readNodes(ctx, s, root)
	if kvclient.IsDenied(err) {
		r.app.Warnf("Warning: you may not read all of %q, so its ids are not checked.", root)
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	pinned := pinPositions(nodes, current)
	tooHigh := slices.ContainsFunc(nodes, func(n numbered) bool { return n.ID > index })
	if !r.renumber {
		if pinned || tooHigh {
			return nil, fmt.Errorf("nothing was changed, because the ids or positions in %q do not fit this cluster: "+
				"jobs would lose their order, and subscribers would skip messages; add --renumber to change them", root)
		}
		return nil, nil
	}
	for i, n := range nodes {
		if n.Part == coord.PartHead && current[n.node.Key].Key == "" { // readers would take it for a missed message
			nodes[i].node.Key = ""
		}
	}
	isTopic := strings.HasPrefix(root, coord.TopicsDir)
	lower := lowerIDs(nodes)
	same, taken := r.matchItems(nodes, current)
	sameLower, takenLower := r.matchItems(lower, current)
	switch {
	case !tooHigh && sameLower <= same && (taken == "" || !r.unedited):
		if taken != "" {
			r.app.Warnf("Warning: %q has the id of a different job or message, and replaces it.", taken)
		}
		lower = nodes
	case takenLower != "":
		return nil, fmt.Errorf("%q needs new ids in this cluster, but %q is taken; nothing was changed. --prune replaces what is there", root, takenLower)
	case tooHigh && same > sameLower && !r.prune:
		return nil, fmt.Errorf("%q needs new ids in this cluster, but has copies with the old ids; nothing was changed. --prune replaces them", root)
	case isTopic:
		r.app.Warnf("Note: the messages of the topic %q get the ids from 1 on. Readers whose position is not restored with them must begin again.", root)
	default:
		r.app.Warnf("Note: the jobs of the queue %q get new ids, which come before those of this cluster.", root)
	}
	if slices.ContainsFunc(nodes, func(n numbered) bool { return n.Part == coord.PartPosition && current[n.node.Key].Key == "" }) {
		r.app.Warnf("Note: the subscribers of %q may get no count of the messages that they had missed before.", root)
	}
	return lower, nil
}

// matchItems counts the jobs or messages that the cluster has already, and returns a key at which a merge
// would overwrite a different one.
func (r *review) matchItems(nodes []numbered, current map[string]treefile.Node) (same int, taken string) {
	for _, n := range nodes {
		switch old, exists := current[n.node.Key]; {
		case !exists || !n.isItem():
		case old.Value == n.node.Value:
			same++
		case !r.prune:
			taken = old.Key
		}
	}
	return same, taken
}

// pinPositions sets the ID of each position. An empty value stands for the index of the key's creation, so written
// anew it would skip all messages. A dump lacks that index, and the subscriber then begins at the oldest message.
func pinPositions(nodes []numbered, current map[string]treefile.Node) (changed bool) {
	for i := range nodes {
		n := &nodes[i]
		if n.Part != coord.PartPosition {
			continue
		}
		if n.node.Value != "" {
			n.ID, _ = strconv.ParseUint(n.node.Value, 10, 64) // a reader reports any other value
			continue
		}
		n.ID = n.node.Index
		if old, exists := current[n.node.Key]; !exists || old.Value != "" || n.ID != 0 && n.ID != old.Index {
			n.node.Value, changed = strconv.FormatUint(n.ID, 10), true
		}
	}
	return changed
}

// lowerIDs returns the nodes with ids in the same order that fit any cluster. The id of a job may be any name, so it gets a
// prefix. Messages are counted from 1: they are written in that order and before the positions, and each uses up an index.
func lowerIDs(nodes []numbered) []numbered {
	nodes = slices.Clone(nodes)
	var messages []uint64
	for i := range nodes {
		switch n, key := &nodes[i], nodes[i].node.Key; n.Part {
		case coord.PartJob, coord.PartClaim:
			n.node.Key = key[:n.At] + coord.ID(0) + "-" + key[n.At:]
		case coord.PartMessage:
			messages = append(messages, n.ID)
			n.node.Key = key[:n.At] + coord.ID(uint64(len(messages)))
		case coord.PartLink:
			n.node.Key = ""
		case coord.PartPosition:
			n.node.Value = strconv.Itoa(sort.Search(len(messages), func(i int) bool { return messages[i] > n.ID }))
		}
	}
	return nodes
}
