package archive

import (
	"encoding/json"
	"io"
	"slices"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

// BaseHeader describes the snapshots in a base.
type BaseHeader struct {
	Program string  `json:"program"` // the build that wrote the chain
	Stores  []Store `json:"stores"`  // the key groups by number, and then the v3 group if there is one
	Users   Users   `json:"users"`
}

// Store has the store.Options with which the member ran one of its stores.
type Store struct {
	V3         bool   `json:"v3,omitempty"`
	Group      int    `json:"group"`
	Groups     int    `json:"groups"`
	History    int    `json:"history"`
	FirstIndex uint64 `json:"firstIndex,omitempty"`
}

// WriteBase encodes a base. It calls snapshot for each of h.Stores, in order.
func WriteBase(w io.Writer, n Name, h BaseHeader, snapshot func(group int, w io.Writer) error) error {
	header, err := json.Marshal(h)
	if err != nil {
		return err
	}
	f := newFrameWriter(w, n)
	_ = f.frame(frameBase, nil, header) // f keeps its first error
	for group := range h.Stores {
		if err := snapshot(group, snapshotWriter{f}); err != nil {
			return err
		}
		_ = f.frame(frameSnapshot, nil, nil)
	}
	return f.finish()
}

// snapshotWriter cuts a snapshot into frames.
type snapshotWriter struct{ f *frameWriter }

func (s snapshotWriter) Write(p []byte) (int, error) {
	for part := range slices.Chunk(p, frameBuffer) {
		if err := s.f.frame(frameSnapshot, nil, part); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// ReadBase decodes the decrypted base with the name n. It calls restore with the snapshot of each
// store, in order, and checks whatever restore leaves unread.
func ReadBase(r io.Reader, n Name, restore func(s Store, snapshot io.Reader) error) (h BaseHeader, err error) {
	f, err := newFrameReader(r, n)
	if err != nil {
		return h, err
	}
	header, err := f.expect(frameBase)
	if err != nil {
		return h, err
	}
	if err := strictjson.Decode(header, &h); err != nil {
		return h, err
	}
	for _, s := range h.Stores {
		snapshot := &snapshotReader{f: f}
		if err = restore(s, snapshot); err == nil {
			_, err = io.Copy(io.Discard, snapshot)
		}
		if snapshot.err != nil {
			return h, snapshot.err // the cause, whatever the store has made of it
		} else if err != nil {
			return h, err
		}
	}
	_, err = f.expect(frameEnd)
	return h, err
}

// snapshotReader joins the frames of one snapshot.
type snapshotReader struct {
	f     *frameReader
	rest  []byte
	ended bool
	err   error
}

func (s *snapshotReader) Read(p []byte) (int, error) {
	if len(s.rest) == 0 && !s.ended {
		s.rest, s.err = s.f.expect(frameSnapshot)
		s.ended = len(s.rest) == 0
	}
	if s.err != nil {
		return 0, s.err
	} else if s.ended {
		return 0, io.EOF
	}
	n := copy(p, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}
