// Package longarchive generates an archive of days or weeks, and serves it from a slow bucket.
package longarchive

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/flat"
)

// StatusKey is the v2 key that the generated cluster writes. Its value is the time of the write.
const StatusKey = "/app/status"

const (
	firstIndex   = 3 // as in a new cluster
	pieceLength  = 5 * time.Second
	piecesPerDay = int(24 * time.Hour / pieceLength)
	quietPieces  = int(10 * time.Minute / pieceLength) // between two writes before the last day
)

// Archive is what the members of an invented cluster have saved: each a piece every 5 seconds, and a base every day.
// On the last day, each piece has a write of StatusKey, the renewal of a lease, and the advances of the clock that a
// lease causes. Earlier pieces are mostly empty. Files are encoded when they are read, so a month costs little more than a day.
type Archive struct {
	Start, End time.Time // the first and the last moment that can be restored
	Writes     int       // of StatusKey

	chains    []archive.Chain
	records   []archive.Record
	progress  []int            // the number of records up to each piece, by Seq
	snapshots map[int][][]byte // of the bases, by Seq
}

var header = archive.BaseHeader{Program: "generated", Stores: []archive.Store{{Groups: 1, FirstIndex: firstIndex}, {V3: true, Groups: 1}}}

// Generate returns an archive of some length that ends now. It runs real stores, in a temporary directory below scratch.
func Generate(scratch string, members int, length time.Duration) (_ *Archive, err error) {
	dir, err := os.MkdirTemp(scratch, "longarchive-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	end, last := time.Now().UTC().Truncate(time.Second), 1+int(length/pieceLength)
	g := generator{Archive: &Archive{Start: end.Add(-length.Truncate(pieceLength)), End: end, progress: []int{0}, snapshots: map[int][][]byte{}}}
	for i := range members {
		g.chains = append(g.chains, archive.Chain{
			Member: fmt.Sprint("infra", i+1), ClusterID: 0x7e27652122e8b2ae, Founding: "5be1c07a93d2f648", Number: 1, Nonce: uint64(i),
		})
	}
	if g.tree, err = store.Open(store.Options{Dir: filepath.Join(dir, "v2"), Groups: 1, FirstIndex: firstIndex, Scratch: true}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, g.tree.Close()) }()
	if g.v3, err = flat.Open(store.Options{Dir: filepath.Join(dir, "v3"), Groups: 1, Scratch: true}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, g.v3.Close()) }()
	g.applyV3(g.Start, flat.Command{Op: &pb.LeaseGrantRequest{ID: 1, TTL: 15}})
	for seq := 1; seq <= last && g.err == nil; seq++ {
		g.fillPiece(seq, seq > max(last-piecesPerDay, 1))
		if seq == 1 || seq%piecesPerDay == 1 && seq < last {
			g.snapshots[seq] = [][]byte{g.encode(g.tree.Snapshot()), g.encode(g.v3.Snapshot())}
		}
	}
	return g.Archive, g.err
}

// generator fills an Archive.
type generator struct {
	*Archive
	tree  *store.Store
	v3    *flat.Store
	clock int64 // of v3
	err   error // the first
}

func (g *generator) fillPiece(seq int, busy bool) {
	n := g.span(seq)
	if busy {
		step := store.Tick - time.Millisecond
		for at := n.From.Add(step); at.Before(n.To); at = at.Add(step) {
			g.applyV3(at, flat.Command{Envelope: envelope.Envelope{Clock: g.clock, Step: int64(step)}})
			g.clock += int64(step)
		}
		g.applyV3(n.To, flat.Command{Op: flat.KeepAlive{1}})
	}
	if busy || seq%quietPieces == 1 {
		set := store.Command{Op: store.OpSet, Key: store.ParseKey(StatusKey), Value: n.To.Format(time.RFC3339), Time: n.To.UnixMilli()}
		g.Writes++
		_, err := g.tree.ApplyEntry(uint64(g.Writes), []store.Command{set}, nil)
		g.record(n.To, 0, g.tree.Digest, set.Encode(), err)
	}
	g.progress = append(g.progress, len(g.records))
}

func (g *generator) applyV3(at time.Time, c flat.Command) {
	applied, _, _ := g.v3.Digest()
	_, err := g.v3.ApplyEntry(applied+1, []flat.Command{c}, nil)
	g.record(at, 1, g.v3.Digest, flat.Codec{}.Append(nil, c, envelope.ID{}), err)
}

// record adds the command that a store has just applied, as a log entry of its own.
func (g *generator) record(at time.Time, group int, digest func() (raftIndex, index, hash uint64), command []byte, err error) {
	r := archive.Record{Time: at, Group: group, Entry: append(binary.AppendUvarint(nil, uint64(len(command))), command...)}
	r.RaftIndex, _, r.Hash = digest()
	g.records, g.err = append(g.records, r), cmp.Or(g.err, err)
}

func (g *generator) encode(s archive.Snapshot, err error) []byte {
	var b bytes.Buffer
	if err == nil {
		defer s.Close()
		err = s.WriteTo(&b, nil)
	}
	g.err = cmp.Or(g.err, err)
	return b.Bytes()
}

func (a *Archive) span(seq int) archive.Span {
	to := a.Start.Add(time.Duration(seq-1) * pieceLength)
	return archive.Span{From: to.Add(-pieceLength), To: to}
}

func (a *Archive) name(c archive.Chain, seq int, base bool) archive.Name {
	s := a.span(seq)
	if base {
		s.From = s.To
	}
	return archive.Name{Chain: c, Base: base, Seq: uint64(seq), From: s.From, To: s.To, Progress: uint64(a.progress[seq])}
}

// write encodes a file of a.
func (a *Archive) write(w io.Writer, n archive.Name) error {
	if !n.Base {
		return archive.WritePiece(w, n, a.records[a.progress[n.Seq-1]:a.progress[n.Seq]])
	}
	return archive.WriteBase(w, n, header, func(group int, w io.Writer) error {
		_, err := w.Write(a.snapshots[int(n.Seq)][group])
		return err
	})
}
