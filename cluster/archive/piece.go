package archive

import (
	"encoding/binary"
	"encoding/json"
	"io"
	"time"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

// Record is an applied log entry, or a change of the users.
type Record struct {
	Time time.Time // when the member applied it; never decreases within a chain

	Users *Users // all users after a change. If it is set, the fields below are not.

	Group     int // the position of the store in BaseHeader.Stores
	RaftIndex uint64
	Hash      uint64 // the store's running hash after the entry
	Entry     []byte
}

// Users holds what a backup takes from the meta group, as in backup.Info.
type Users struct {
	V2            []byte `json:"v2,omitempty"`
	V3            []byte `json:"v3,omitempty"`
	Unified       bool   `json:"unified,omitempty"`
	FoundedWithV3 bool   `json:"foundedWithV3,omitempty"`
}

// The bytes before the variable part of a frameUsers and of a frameEntry.
const (
	usersHead = 8
	entryHead = 25
)

// WritePiece encodes a piece.
func WritePiece(w io.Writer, n Name, records []Record) (err error) {
	f := newFrameWriter(w, n)
	head := make([]byte, 0, entryHead)
	for _, r := range records {
		head = binary.LittleEndian.AppendUint64(head[:0], uint64(r.Time.UnixNano()))
		kind, body := byte(frameEntry), r.Entry
		if r.Users != nil {
			kind = frameUsers
			if body, err = json.Marshal(r.Users); err != nil {
				return err
			}
		} else {
			head = append(head, byte(r.Group))
			head = binary.LittleEndian.AppendUint64(head, r.RaftIndex)
			head = binary.LittleEndian.AppendUint64(head, r.Hash)
		}
		if err := f.frame(kind, head, body); err != nil {
			return err
		}
	}
	return f.finish()
}

// ReadPiece decodes the decrypted piece with the name n. It returns records only if the whole piece is intact.
func ReadPiece(r io.Reader, n Name) ([]Record, error) {
	f, err := newFrameReader(r, n)
	if err != nil {
		return nil, err
	}
	var records []Record
	for {
		var record Record
		kind, b, err := f.next()
		switch {
		case err != nil:
			return nil, err
		case kind == frameEnd:
			return records, nil
		case kind == frameEntry && len(b) >= entryHead:
			record.Group, record.Entry = int(b[8]), b[entryHead:]
			record.RaftIndex, record.Hash = binary.LittleEndian.Uint64(b[9:]), binary.LittleEndian.Uint64(b[17:])
		case kind == frameUsers && len(b) >= usersHead:
			record.Users = new(Users)
			if err := strictjson.Decode(b[usersHead:], record.Users); err != nil {
				return nil, err
			}
		default:
			return nil, badFrame(kind)
		}
		record.Time = time.Unix(0, int64(binary.LittleEndian.Uint64(b))).UTC()
		records = append(records, record)
	}
}
