package peer

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func framed(size int) []byte {
	b := append(make([]byte, frameHeader), bytes.Repeat([]byte("x"), size)...)
	putFrameHeader(b, frameMessages)
	return b
}

// A damaged value still decodes as a valid message, so only the checksum can reveal it.
func TestFlippedBitFailsTheChecksum(t *testing.T) {
	const size = 16
	for bit := range 8 * size {
		damaged := framed(size)
		damaged[frameHeader+bit/8] ^= 1 << (bit % 8)
		if _, _, err := readFrame(bytes.NewReader(damaged), &frameBudget{}); !errors.Is(err, errFrameCorrupt) {
			t.Fatalf("bit %d: %v", bit, err)
		}
	}
}

// Incomplete large frames share one budget, and release it when they fail.
func TestUnfinishedFrames(t *testing.T) {
	r := &frameBudget{left: 5 << 20}
	begun := make(chan struct{})
	src, dst := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		_, _, err := readFrame(src, r)
		ended <- err
	}()
	go func() {
		_, _ = dst.Write(framed(4 << 20)[:3<<20])
		close(begun)
	}()
	<-begun
	if _, _, err := readFrame(bytes.NewReader(framed(2<<20)), r); !errors.Is(err, errFrameBudget) {
		t.Errorf("one more: %v", err)
	}
	if _, _, err := readFrame(bytes.NewReader(framed(1<<20)), r); err != nil {
		t.Errorf("a small one: %v", err)
	}
	dst.Close()
	if err := <-ended; err == nil {
		t.Error("half a frame was taken")
	}
	if _, payload, err := readFrame(bytes.NewReader(framed(5<<20)), r); err != nil || len(payload) != 5<<20 {
		t.Errorf("a large one afterwards: %d bytes, %v", len(payload), err)
	}
}

// Messages of two bytes take hundreds when they are decoded.
func TestManySmallMessages(t *testing.T) {
	if err := checkDecodedSize([]byte(strings.Repeat("\x0a\x00", 1<<20))); !errors.Is(err, errDecodedSize) {
		t.Errorf("a million messages: %v", err)
	}
	entries := make([]pb.Entry, 400_000) // as many as Dragonboat puts into a message
	if err := checkDecodedSize(pb.MustMarshal(&pb.MessageBatch{Requests: []pb.Message{{Entries: entries}}})); err != nil {
		t.Errorf("a full message: %v", err)
	}
}
