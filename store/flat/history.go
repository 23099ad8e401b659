package flat

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// changeList encodes the keys that a revision changes, in the order of its events:
//
//	bytes shared with the previous key × 2 + type of the event, length, the rest of the key
type changeList struct {
	bytes  []byte
	count  int
	last   string
	shared int // length of the prefix that all keys have
}

func (l *changeList) add(kind mvccpb.Event_EventType, key string) {
	n := 0
	for n < len(key) && n < len(l.last) && key[n] == l.last[n] {
		n++
	}
	if l.shared = min(l.shared, n); l.count == 0 {
		l.shared = len(key)
	}
	l.bytes = wire.AppendText(binary.AppendUvarint(l.bytes, uint64(n)<<1|uint64(kind)), key[n:])
	l.last = key
	l.count++
}

// reset empties the list, and keeps a small buffer.
func (l *changeList) reset() {
	const maxKept = 64 << 10
	if *l = (changeList{bytes: l.bytes[:0]}); cap(l.bytes) > maxKept {
		l.bytes = nil
	}
}

// readChanges calls each for the changes of a list, until it returns an error. The key is valid only
// during the call.
func readChanges(list string, each func(kind mvccpb.Event_EventType, key string) error) error {
	var buffer []byte
	key := ""
	for in := wire.NewReader(list); in.Rest() != ""; {
		n, rest := in.Uvarint(), in.Text()
		switch shared := n >> 1; {
		case in.Err() != nil || shared > uint64(len(key)):
			return fmt.Errorf("store: a list of changes: %w", wire.ErrMalformed)
		case shared == 0:
			key = rest
		default:
			buffer = append(append(buffer[:0], key[:shared]...), rest...)
			key = asString(buffer)
		}
		if err := each(mvccpb.Event_EventType(n&1), key); err != nil {
			return err
		}
	}
	return nil
}

// historyRecord is the entry of one revision in the history. The keys' versions have the rest of its events.
//
// A long list of changes is stored in pieces under listKey, as versions of that revision. The next revision
// deletes them, so they go with a compaction like any old version.
type historyRecord struct {
	time    int64  // of the command
	retired uint64 // head.retired after the revision
	pieces  int
	list    string // with pieces, only the prefix that all its keys have
}

func decodeHistoryRecord(revision uint64, s string) (historyRecord, error) {
	in := wire.NewReader(s)
	r := historyRecord{time: in.Varint(), retired: in.Uvarint(), pieces: int(in.Uvarint()), list: in.Rest()}
	if in.Err() != nil {
		return r, fmt.Errorf("store: the history of revision %d: %w", revision, in.Err())
	}
	return r, nil
}

// stageHistory completes the staged revision with its record, and moves the next head to it.
func (tx *txn) stageHistory() {
	h, revision, limits := &tx.next, tx.revision(), &tx.store.limits
	list, pieces := asString(tx.changes.bytes), 0
	h.retired += uint64(len(list) + entryOverhead)
	if len(list) > limits.list {
		for ; list != ""; pieces++ {
			n := min(len(list), limits.piece)
			tx.staged, list = append(tx.staged, version(listKey(pieces), revision, strings.Clone(list[:n]))), list[n:]
		}
		list = tx.changes.last[:tx.changes.shared]
	}
	for i := pieces; i < h.listPieces; i++ {
		tx.staged = append(tx.staged, tombstone(listKey(i), revision))
	}
	var room [3 * binary.MaxVarintLen64]byte
	b := binary.AppendUvarint(binary.AppendUvarint(binary.AppendVarint(room[:0], tx.time), h.retired), uint64(pieces))
	tx.staged = append(tx.staged, version(mvcc.HistoryKey(revision), revision, string(b)+list))

	if h.Events++; h.Events == 1 {
		h.Oldest = revision
	}
	h.Frontier, h.Newest, h.listPieces = revision, revision, pieces
}

// historyRecord reads the record of a revision that the history has.
func (v *view) historyRecord(revision uint64) (historyRecord, error) {
	var value string // malformed if it stays empty
	err := v.History(revision, revision, func(_ uint64, s string) bool {
		value = s
		return false
	})
	record, malformed := decodeHistoryRecord(revision, value)
	return record, cmp.Or(err, malformed)
}

// eachRevision calls each for the records of the revisions from next to last, until it returns false or an error.
// It returns the first revision that it has not visited.
func (v *view) eachRevision(next, last int64, each func(revision int64, record *historyRecord) (more bool, err error)) (int64, error) {
	var (
		record historyRecord
		failed error
	)
	more := true
	err := v.History(uint64(next), uint64(last), func(revision uint64, encoded string) bool {
		if revision != uint64(next) {
			return false
		}
		if record, failed = decodeHistoryRecord(revision, encoded); failed == nil {
			more, failed = each(next, &record)
		}
		next++
		return failed == nil && more
	})
	if err = cmp.Or(err, failed); err == nil && more && next <= last {
		err = lostRevision(next)
	}
	return next, err
}

// changes returns the whole list of a record.
func (v *view) changes(revision uint64, r *historyRecord) (string, error) {
	if r.pieces == 0 {
		return r.list, nil
	}
	var list strings.Builder
	for i := range r.pieces {
		piece, _, err := v.Get([]byte(listKey(i)), revision)
		if err != nil {
			return "", err
		}
		if piece.Index != revision || piece.Tombstone {
			return "", fmt.Errorf("store: the changes of revision %d: %w", revision, wire.ErrMalformed)
		}
		list.WriteString(piece.Value)
	}
	return list.String(), nil
}
