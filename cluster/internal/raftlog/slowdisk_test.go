package raftlog

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestSlowDisk(t *testing.T) {
	var log bytes.Buffer
	s := slowDisk{log: zerolog.New(&log)}
	now := time.Unix(1000, 0)
	for _, w := range []struct {
		after, took time.Duration
		want        string // a part of the line, "" for none
	}{
		{0, 20 * time.Millisecond, ""},
		{time.Second, 2 * time.Second, `"writes":1,"longest":"2s"`},
		{time.Second, 3 * time.Second, ""},
		{time.Second, 4 * time.Second, ""},
		{time.Minute, time.Second, `"writes":3,"longest":"4s"`},
		{time.Hour, time.Millisecond, ""},
	} {
		log.Reset()
		now = now.Add(w.after)
		s.observe(now, w.took)
		if got := log.String(); (w.want == "") != (got == "") || !strings.Contains(got, w.want) {
			t.Errorf("a write of %v: %q, want %q", w.took, got, w.want)
		}
	}
}
