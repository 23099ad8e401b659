package grpcserver

import (
	"testing"

	"google.golang.org/grpc/mem"
)

// writer is a wire whose Write has the given types.
type writer[Data, Options any] struct{ wire }

func (writer[Data, Options]) Write([]byte, Data, Options) error { return nil }

func TestOtherStreamsAreRejected(t *testing.T) {
	if !hasWire() || !isWire(writer[mem.BufferSlice, *int]{}) {
		t.Error("a suitable stream is rejected")
	}
	for _, stream := range []any{nil, struct{ wire }{}, writer[[]byte, *int]{}, writer[mem.BufferSlice, int]{}} {
		if isWire(stream) {
			t.Errorf("%T is accepted", stream)
		}
	}
}
