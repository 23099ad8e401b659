package audit

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"
)

// disk is a writer that blocks until room says how many bytes to accept. Once room is closed it
// accepts everything.
type disk struct {
	room    chan int
	written bytes.Buffer
}

func (d *disk) Write(p []byte) (int, error) {
	if n, limited := <-d.room; limited {
		d.written.Write(p[:n])
		return n, syscall.ENOSPC
	}
	return d.written.Write(p)
}

// Every line is written or counted as dropped, and Record never waits.
func TestDroppedLinesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &disk{room: make(chan int)}
		var logged bytes.Buffer
		l, err := start(func() (io.WriteCloser, error) { return keptOpen{d}, nil }, zerolog.New(zerolog.SyncWriter(&logged)))
		if err != nil {
			t.Fatal(err)
		}
		const lines = 6
		for range lines { // one is being written, four fill the buffer
			l.Record(&Entry{Key: strings.Repeat("\n", 10) + strings.Repeat("k", maxBuffered/4)})
			synctest.Wait()
		}
		d.room <- 5 // the first line is torn
		d.room <- 0 // and the notice of that is lost
		close(d.room)
		l.Close()

		var written, dropped int
		for line := range bytes.Lines(d.written.Bytes()) {
			var e struct{ Dropped int }
			if json.Unmarshal(line, &e) == nil && e.Dropped == 0 {
				written++
			}
			dropped += e.Dropped
		}
		if written != 4 || dropped != 2 {
			t.Errorf("%d lines written and %d reported as dropped, want 4 and 2", written, dropped)
		}
		if text := logged.String(); !strings.Contains(text, "too slow") || !strings.Contains(text, "cannot be written") {
			t.Errorf("the server's log: %s", text)
		}
	})
}
