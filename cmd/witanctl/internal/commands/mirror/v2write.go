package mirror

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/coord"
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

// prepare fails if the side would reject one of the changes for its size.
func (s *v2side) prepare(ctx context.Context, _ tree, changes []change) error {
	var largest kvclient.Largest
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
// otherwise one by one. A batch is rejected if it spans groups, or removes what
// has expired already.
func (s *v2side) apply(ctx context.Context, changes []change) error {
	changes = slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return c.expired })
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
func (s *v2side) batch(changes []change) (ops []client.Op) {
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

func (s *v2side) write(ctx context.Context, c change) error {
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

func (s *v2side) refresh(ctx context.Context, key string, n *node) (bool, error) {
	_, err := s.client.Set(ctx, s.absolute(key), "", &client.SetOptions{Dir: n.dir, TTL: n.ttl(), Refresh: true, PrevExist: new(true)})
	if client.IsMissing(err) {
		return false, nil
	}
	return err == nil, s.wrap(err)
}

// inOrderDigits is the length of the names that POST makes of an index.
const inOrderDigits = 20

// noteNumbered warns of a key of a queue or a topic. A copy must keep their ids, which are indexes of the source.
func (m *v2ends) noteNumbered(key string) {
	if k, ok := coord.ParseNumbered(m.destination.absolute(key)); ok && !m.toV3 {
		m.warnOncef("Note: queues and topics, such as %q, keep the ids of the source. Before you use them at the destination, "+
			"see \"Copies of queues and topics\" in docs/queues.md.", k.Dir)
	}
}

// warnOfLimits warns if new in-order keys would sort before copied ones.
func (s *v2side) warnOfLimits(ctx context.Context, c *copier, source tree) error {
	index, err := s.index(ctx)
	if err != nil {
		return err
	}
	if ahead := inOrderAbove(source, index); ahead.n > 0 {
		c.warnOncef("Warning: the destination is at index %d, so new in-order keys will sort before %q; "+
			"see \"Indexes\" in docs/migrate.md.", index, s.absolute(ahead.first))
	}
	return nil
}

// inOrderAbove counts the in-order keys whose numbers are above index.
func inOrderAbove(nodes tree, index uint64) (ahead tally) {
	for key := range nodes {
		name := path.Base(key)
		if number, err := strconv.ParseUint(name, 10, 64); err == nil && len(name) == inOrderDigits && number > index {
			ahead.add(key)
		}
	}
	return ahead
}
