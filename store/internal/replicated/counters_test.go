package replicated_test

import (
	"encoding/binary"
	"errors"
	"math"
	"strconv"

	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/wire"
)

// counters is a state machine that is not a tree: named numbers under v3 keys. One command may
// change several of them, at one index.
type counters struct {
	*replicated.Store[countersHead]
}

type countersHead struct {
	replicated.Head
	total int64 // of all counters
}

// add is the only command. It adds n to each named counter, and deletes those that reach 0.
type add struct {
	envelope.ID
	names []string
	n     int64
}

func newCounters(o replicated.Options) counters {
	return counters{replicated.New(o, replicated.Machine[countersHead]{
		Head:   func(h *countersHead) *replicated.Head { return &h.Head },
		Encode: encodeCounters,
		Decode: decodeCounters,
	})}
}

func counterKey(name string) string { return string(mvcc.SpaceVersioned) + name }

// applyEntry returns the index of each command. That of a duplicate is the original's.
func (c counters) applyEntry(raftIndex uint64, commands ...add) (indexes []uint64, err error) {
	if err := c.BeginEntry(raftIndex); err != nil {
		return nil, err
	}
	defer c.EndEntry()
	for _, cmd := range commands {
		v, h := c.Engine.WriterView()
		h.RaftIndex = raftIndex
		var staged []mvcc.Mutation
		index, done := c.Sessions.Find(cmd.ID)
		if !done {
			if staged, err = cmd.stage(&v, &h); err == nil {
				err = c.TrimHistory(&v, &h.Bounds, keptEvents, staged)
			}
			if err != nil {
				return nil, c.Fail(err)
			}
			index = h.Frontier
			c.Sessions.Record(cmd.ID, index)
		}
		c.Digest.Commit(&h.Head, staged, 0)
		c.Engine.Publish(staged, h)
		indexes = append(indexes, index)
	}
	return indexes, nil
}

// stage returns the versions and the event of a command, and moves h past them.
func (cmd add) stage(v *mvcc.View, h *countersHead) (staged []mvcc.Mutation, err error) {
	index := h.Frontier + 1
	for _, name := range cmd.names {
		n, err := readCounter(v, name, h.Frontier)
		if err != nil {
			return nil, err
		}
		version := mvcc.Version{Index: index, Tombstone: true}
		if n += cmd.n; n != 0 {
			version = mvcc.Version{Index: index, Value: strconv.FormatInt(n, 10)}
		}
		staged = append(staged, mvcc.Mutation{Key: counterKey(name), Version: version})
		h.total += cmd.n
	}
	if h.Events++; h.Events == 1 {
		h.Oldest = index
	}
	h.Frontier, h.Newest = index, index
	return append(staged, mvcc.Mutation{Key: mvcc.HistoryKey(index), Version: mvcc.Version{Index: index, Value: "add"}}), nil
}

func readCounter(v *mvcc.View, name string, at uint64) (int64, error) {
	version, found, err := v.Get([]byte(counterKey(name)), at)
	if !found {
		return 0, err
	}
	n, err := strconv.ParseInt(version.Value, 10, 64)
	if err != nil {
		return 0, wire.ErrMalformed
	}
	return n, nil
}

// list returns all counters as they were at an index. One above the frontier means now.
func (c counters) list(at uint64) (map[string]string, error) {
	v, h, err := c.Engine.View(at)
	if err != nil {
		return nil, err
	}
	defer v.Release()
	all := map[string]string{}
	err = v.Scan(mvcc.VersionedStart, mvcc.VersionedEnd, min(at, h.Frontier), 0, func(key string, version mvcc.Version) bool {
		all[key[1:]] = version.Value
		return true
	})
	return all, c.FailIfDamaged(err)
}

const (
	now        = math.MaxUint64
	keptEvents = 110

	// countersFormat is the first byte of a checkpoint record. No other machine's has it.
	countersFormat = 'c'
)

func encodeCounters(c *replicated.Checkpoint[countersHead]) []byte {
	h := &c.Head
	b := []byte{countersFormat, 0}
	if h.Truncated {
		b[1] = 1
	}
	for _, n := range []uint64{
		uint64(c.Group), uint64(c.Groups), c.Trimmed,
		h.RaftIndex, h.Frontier, h.Oldest, h.Newest, uint64(h.Events), h.LoadedAt, h.Hash, uint64(h.total),
	} {
		b = binary.AppendUvarint(b, n)
	}
	return c.Sessions.AppendTo(wire.AppendText(b, h.Lineage))
}

func decodeCounters(record string) (c replicated.Checkpoint[countersHead], err error) {
	in, h := wire.NewReader(record), &c.Head
	if in.Byte() != countersFormat {
		return c, errors.New("these are no counters")
	}
	h.Truncated = in.Byte() == 1
	c.Group, c.Groups, c.Trimmed = int(in.Uvarint()), int(in.Uvarint()), in.Uvarint()
	h.RaftIndex, h.Frontier, h.Oldest, h.Newest = in.Uvarint(), in.Uvarint(), in.Uvarint(), in.Uvarint()
	h.Events, h.LoadedAt, h.Hash, h.total = int(in.Uvarint()), in.Uvarint(), in.Uvarint(), int64(in.Uvarint())
	h.Lineage, c.Sessions = in.Text(), replicated.ReadSessions(&in)
	return c, in.End()
}
