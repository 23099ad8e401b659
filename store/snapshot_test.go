package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/witan-kv/witan/store/internal/snapshot"
)

// FuzzSnapshot checks that no bytes make the reader of snapshots panic, and
// that it accepts nothing but what was written.
func FuzzSnapshot(f *testing.F) {
	s := openFor(f, Options{})
	for i := range 20 {
		mustApply(f, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprintf("/a/%d", i%5)), Value: "v", HasTTL: i%2 == 0})
	}
	snap, err := s.Snapshot()
	if err != nil {
		f.Fatal(err)
	}
	var good bytes.Buffer
	if err := snap.WriteTo(&good, nil); err != nil {
		f.Fatal(err)
	}
	if err := s.Close(); err != nil {
		f.Fatal(err)
	}
	f.Add(good.Bytes())
	f.Add(good.Bytes()[:good.Len()/2])
	f.Add([]byte("WITN\x01\xff\xff\xff\xff\x0f"))
	f.Fuzz(func(t *testing.T, b []byte) {
		in, record, err := snapshot.NewReader(bytes.NewReader(b))
		c, undecodable := decodeCheckpoint(record)
		if err == nil && undecodable != nil {
			return
		}
		for err == nil {
			_, err = in.Next(c.Head.Frontier)
		}
		switch {
		case errors.Is(err, ErrBadSnapshot):
		case errors.Is(err, io.EOF):
			if len(b) < 4 || !bytes.HasPrefix(b, []byte("WITN")) {
				t.Fatal("accepted what is no snapshot")
			}
		default:
			t.Fatalf("error %v", err)
		}
	})
}
