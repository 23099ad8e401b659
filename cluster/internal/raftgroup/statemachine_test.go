package raftgroup

import (
	"errors"
	"fmt"
	"io"
	"testing"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/store"
)

func TestBrokenTransferOnlyAbortsTheSnapshot(t *testing.T) {
	for cause, want := range map[error]error{
		sm.ErrSnapshotStreaming: sm.ErrSnapshotStreaming,
		sm.ErrSnapshotStopped:   sm.ErrSnapshotStopped,
		store.ErrStopped:        sm.ErrSnapshotStopped,
	} {
		got := snapshotError(fmt.Errorf("write snapshot: %w", errors.Join(cause)))
		if !errors.Is(got, want) || !errors.Is(want, got) {
			t.Errorf("%q reaches Dragonboat as %q, and not as the bare %q", cause, got, want)
		}
	}
	if got := snapshotError(io.ErrUnexpectedEOF); !errors.Is(got, io.ErrUnexpectedEOF) {
		t.Errorf("another error becomes %q", got)
	}
}
