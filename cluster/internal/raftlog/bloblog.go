package raftlog

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"

	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/formats"
)

const (
	// minBlobBytes is the size from which an entry's data is worth the second fsync of a blob file, even if an fsync
	// takes 5 ms. Three such entries fill a memtable, and Pebble's next write-ahead log costs two fsyncs as well.
	// A bundle of small commands is far smaller. Stored logs may have blobs of any size.
	minBlobBytes = 512 << 10
	// blobEntry is the type of a stored raftpb.EncodedEntry whose Cmd is a blobRef.
	blobEntry raftpb.EntryType = formats.EntryBlob
	// blobChunk is how many entries are read from the wrapped store at once, which cannot know their sizes.
	blobChunk = 256
)

// blobLog is a log store that keeps the data of large entries in blob files, and only a reference in the
// wrapped store. Pebble would write that data three times, and hold it in memory meanwhile.
//
// The data is synced before its reference is written, and deleted after it. So a crash leaves at most bytes
// to which nothing refers, and they go with their file.
type blobLog struct {
	raftio.ILogDB
	dir string
	cfg *Config

	// mu guards groups, and is held while files are written. Reads do not take it: Dragonboat reads no entry
	// that it has begun to remove.
	mu     turn
	groups map[uint64]*blobFiles // by shard
}

// openBlobLog wraps db, and finds the blob files in dir.
func openBlobLog(db raftio.ILogDB, dir string, c *Config) (*blobLog, error) {
	l := &blobLog{ILogDB: db, dir: dir, cfg: c, mu: make(turn, 1), groups: map[uint64]*blobFiles{}}
	files, err := os.ReadDir(dir) // sorted by name, and so by number
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		var shard, number uint64
		if _, err := fmt.Sscanf(f.Name(), blobName, &shard, &number); err == nil && f.Name() == fmt.Sprintf(blobName, shard, number) {
			b := l.filesLocked(shard)
			b.numbers = append(b.numbers, number)
		}
	}
	for shard, b := range l.groups {
		snapshot, err := db.GetSnapshot(shard, c.Identity.MemberID)
		if err != nil {
			return nil, err
		}
		s, err := db.ReadRaftState(shard, c.Identity.MemberID, snapshot.Index)
		if err != nil && !errors.Is(err, raftio.ErrNoSavedLog) {
			return nil, err
		}
		b.highest = lastIndex(snapshot.Index, s)
	}
	return l, nil
}

func (l *blobLog) filesLocked(shard uint64) *blobFiles {
	if l.groups[shard] == nil {
		l.groups[shard] = &blobFiles{dir: l.dir, shard: shard}
	}
	return l.groups[shard]
}

func isLarge(e raftpb.Entry) bool { return e.Type == raftpb.EncodedEntry && len(e.Cmd) >= minBlobBytes }

// SaveRaftState implements raftio.ILogDB. The meta group has no blobs, because its log decides on the version.
func (l *blobLog) SaveRaftState(updates []raftpb.Update, worker uint64) (err error) {
	for i := range updates {
		u := &updates[i]
		if u.ShardID == groupid.MetaShard || !slices.ContainsFunc(u.EntriesToSave, isLarge) ||
			l.cfg.Version == nil || l.cfg.Version() < formats.ClusterContinuity {
			continue
		}
		updates = slices.Clone(updates) // the caller goes on to use its entries
		if updates[i].EntriesToSave, err = l.separate(u.ShardID, u.EntriesToSave); err != nil {
			return err
		}
	}
	return l.ILogDB.SaveRaftState(updates, worker)
}

// separate makes the data of the large entries durable, and returns a copy of entries with references to it.
func (l *blobLog) separate(shard uint64, entries []raftpb.Entry) (_ []raftpb.Entry, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.filesLocked(shard)
	if err := b.rotate(l.cfg.blobFileBytes); err != nil {
		return nil, err
	}
	entries = slices.Clone(entries)
	for i, e := range entries {
		if !isLarge(e) {
			continue
		}
		entries[i].Type = blobEntry
		if entries[i].Cmd, err = b.add(e.Index, e.Cmd, l.cfg.BeforeWrite); err != nil {
			return nil, err
		}
	}
	return entries, b.active.Sync()
}

// IterateEntries implements raftio.ILogDB. Like the wrapped store, it ends with the entry that takes size
// above maxSize.
func (l *blobLog) IterateEntries(entries []raftpb.Entry, size, shard, replica, low, high, maxSize uint64) (_ []raftpb.Entry, _ uint64, err error) {
	for ; low < high; low += blobChunk {
		first, end := len(entries), min(high, low+blobChunk)
		if entries, _, err = l.ILogDB.IterateEntries(entries, size, shard, replica, low, end, maxSize); err != nil {
			return nil, 0, err
		}
		for i := first; i < len(entries); i++ {
			e := &entries[i]
			if e.Type == blobEntry {
				e.Type = raftpb.EncodedEntry
				if e.Cmd, err = readBlob(l.dir, shard, e.Cmd); err != nil {
					return nil, 0, fmt.Errorf("entry %d of the raft log: %w", e.Index, err)
				}
			}
			if size += uint64(e.SizeUpperLimit()); size > maxSize {
				return entries[:i+1], size, nil
			}
		}
		if uint64(len(entries)-first) < end-low {
			break
		}
	}
	return entries, size, nil
}

// RemoveEntriesTo implements raftio.ILogDB. The wrapped store keeps the entry at index.
func (l *blobLog) RemoveEntriesTo(shard, replica, index uint64) error {
	if err := l.ILogDB.RemoveEntriesTo(shard, replica, index); err != nil {
		return err
	}
	return l.removeBelow(shard, index)
}

// RemoveNodeData implements raftio.ILogDB.
func (l *blobLog) RemoveNodeData(shard, replica uint64) error {
	if err := l.ILogDB.RemoveNodeData(shard, replica); err != nil {
		return err
	}
	return l.removeBelow(shard, math.MaxUint64)
}

func (l *blobLog) removeBelow(shard, index uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.filesLocked(shard).removeBelow(index)
}

// Close implements raftio.ILogDB.
func (l *blobLog) Close() error {
	err := l.ILogDB.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.groups {
		err = errors.Join(err, b.close())
	}
	return err
}
