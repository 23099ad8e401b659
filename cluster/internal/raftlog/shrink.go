package raftlog

import (
	"context"
	"fmt"
	"math"

	"github.com/lni/dragonboat/v4"
)

const (
	// tailChunk is the number of entries that Tail reads at once. Raft waits for the log meanwhile.
	tailChunk = 16
	// entryOverhead is the approximate size of an entry on disk beside its command.
	entryOverhead = 64
)

// FirstIndex returns the index of the oldest entry that a running replica can still send.
func (h *Host) FirstIndex(shard uint64) (first uint64, err error) {
	err = h.readRunning(shard, func(log dragonboat.ReadonlyLogReader) error { first, _ = log.GetRange(); return nil })
	return first, err
}

// Term returns the last index of a running replica's log, and the term of the entry at index, or 0 if the log lacks it.
func (h *Host) Term(shard, index uint64) (last, term uint64, err error) {
	err = h.readRunning(shard, func(log dragonboat.ReadonlyLogReader) error {
		if _, last = log.GetRange(); index <= last {
			term, _ = log.Term(index)
		}
		return nil
	})
	return last, term, err
}

// SkipEmpty returns how far a running replica has got whose state machine has applied the entry applied.
// The committed entries behind that one count until the next command: those of elections and of changes of
// members never reach a state machine.
func (h *Host) SkipEmpty(shard, applied, commit uint64) uint64 {
	_ = h.readRunning(shard, func(log dragonboat.ReadonlyLogReader) error {
		first, _ := log.GetRange()
		for applied = max(applied, first-1); applied < commit; applied++ {
			next, err := log.Entries(applied+1, applied+2, math.MaxUint64)
			if err != nil || len(next) == 0 || !next[0].IsEmpty() && !next[0].IsConfigChange() {
				break
			}
		}
		return nil
	})
	return applied
}

// Tail finds the shortest end of a running replica's log that has at least the given bytes up to
// entry last, and all entries after entry after. It returns the index of the entry before that end,
// and the end's size. If the log is too short for that, the end is the whole log.
func (h *Host) Tail(shard, last, after uint64, bytes int64) (before uint64, size int64, err error) {
	err = h.readRunning(shard, func(log dragonboat.ReadonlyLogReader) error {
		before, size, err = findTail(log, last, after, bytes)
		return err
	})
	return before, size, err
}

func findTail(log dragonboat.ReadonlyLogReader, last, after uint64, bytes int64) (before uint64, size int64, _ error) {
	first, _ := log.GetRange()
	for before = last; before >= first; {
		from := before - min(tailChunk-1, before-first)
		entries, err := log.Entries(from, before+1, math.MaxUint64)
		if err != nil || len(entries) == 0 { // also if the log was cut meanwhile
			return 0, 0, fmt.Errorf("cluster: read entries %d to %d of the raft log: %w", from, before, err)
		}
		for i := len(entries) - 1; i >= 0; i-- {
			if size >= bytes && before <= after {
				return before, size, nil
			}
			size += int64(len(entries[i].Cmd)) + entryOverhead
			before = entries[i].Index - 1
		}
	}
	return before, size, nil
}

// Purge removes the entries before first from the disk; Pebble alone would do so only after further
// writes. It rewrites the other entries in the same files, of any group. The caller must know that
// they fit, because a failed compaction halts the member.
func (h *Host) Purge(ctx context.Context, shard, first uint64) error {
	member := h.cfg.Identity.MemberID
	return h.wait(ctx, func(ctx context.Context) error {
		// Dragonboat may be about to do the same.
		if err := h.log.RemoveEntriesTo(shard, member, first-1); err != nil {
			return err
		}
		done, err := h.log.CompactEntriesTo(shard, member, first-1)
		if err != nil {
			return err
		}
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return dragonboat.ErrCanceled
		}
	})
}
