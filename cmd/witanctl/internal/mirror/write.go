package mirror

import (
	"context"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/keyspace"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// The most that is written in one batch. The bytes are well below the default
// of --max-batch-bytes.
const (
	batchChanges = 256
	batchBytes   = 512 << 10
)

// errDiverged says that the destination cannot be kept equal by events alone.
var errDiverged = errors.New("the destination has diverged from the source")

// change is one write to the destination. Doing it twice has the effect of doing it once.
type change struct {
	key   string
	node  *node  // nil removes the key and all below it
	index uint64 // of the source's event; 0 if it comes from a comparison
	file  bool   // the event is known to be about a file
	// implied marks a directory that later changes create on their way. It may be denied: a role
	// such as /app/* does not allow writing /app.
	implied bool
}

func (c change) size() int {
	if c.node == nil {
		return len(c.key)
	}
	return len(c.key) + len(c.node.value)
}

func (c change) position() uint64 { return c.index }

func (s *side) plan(ctx context.Context, source snapshot, diffs []difference) ([]change, error) {
	changes := changesFor(source, diffs)
	return changes, s.checkSizes(ctx, changes)
}

// checkSizes fails if the side would refuse one of the changes for its size.
func (s *side) checkSizes(ctx context.Context, changes []change) error {
	var largest keyspace.Largest
	for _, c := range changes {
		if c.node != nil && !c.implied {
			largest.Add(treefile.Node{Key: s.absolute(c.key), Value: c.node.value})
		}
	}
	if err := largest.Check(ctx, s.client); err != nil {
		return s.wrap(fmt.Errorf("%w; nothing was copied", err))
	}
	return nil
}

// apply makes the changes in order: as one batch where that is possible, and
// otherwise one by one. A batch is refused if it spans groups, or removes what
// has expired already.
func (s *side) apply(ctx context.Context, changes []change) error {
	if ops := s.batch(changes); len(ops) > 1 {
		if _, err := s.client.Batch(ctx, ops...); err == nil || client.IsTemporary(err) {
			return s.wrap(err)
		}
	}
	for _, c := range changes {
		if err := s.write(ctx, c); err != nil {
			return s.wrap(fmt.Errorf("write %q: %w", s.absolute(c.key), err))
		}
	}
	return nil
}

// batch returns the changes as operations, or nil if they cannot be a batch.
func (s *side) batch(changes []change) (ops []client.Op) {
	size := 0
	for _, c := range changes {
		op := client.Op{Op: client.OpDelete, Key: s.absolute(c.key), Recursive: true}
		if n := c.node; n != nil {
			op = client.Op{Op: client.OpSet, Key: op.Key, Value: n.value, Dir: n.dir, TTL: int64(n.ttl() / time.Second)}
		}
		if size += c.size(); !s.witan || size > batchBytes || !utf8.ValidString(op.Value) {
			return nil
		}
		ops = append(ops, op)
	}
	return ops
}

func (s *side) write(ctx context.Context, c change) error {
	key := s.absolute(c.key)
	if c.node == nil {
		if _, err := s.client.Delete(ctx, key, &client.DeleteOptions{Recursive: true}); !client.IsMissing(err) {
			return err
		}
		return nil
	}
	options := client.SetOptions{Dir: c.node.dir, TTL: c.node.ttl()}
	_, err := s.client.Set(ctx, key, c.node.value, &options)
	if c.node.dir && errors.Is(err, client.ErrNotFile) { // it exists: only its TTL can change
		options.PrevExist = new(true)
		_, err = s.client.Set(ctx, key, "", &options)
	}
	if c.implied && errors.Is(err, client.ErrUnauthorized) {
		return nil
	}
	if errors.Is(err, client.ErrNotFile) || client.IsMissing(err) {
		return fmt.Errorf("%w: %w", errDiverged, err)
	}
	return err
}

func (s *side) has(ctx context.Context, c change) (bool, error) {
	if c.node == nil || c.node.expires() { // TTLs cannot be compared exactly
		return false, nil
	}
	r, err := s.client.Get(ctx, s.absolute(c.key), &client.GetOptions{Quorum: true, Limit: 1, Base64: true})
	if client.IsMissing(err) {
		return false, nil
	}
	return err == nil && compareNodes(c.node, newNode(r.Node)) == "", s.wrap(err)
}
