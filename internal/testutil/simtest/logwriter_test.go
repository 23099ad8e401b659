package simtest_test

import (
	"io"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestLogWriterOutlivesItsTest(t *testing.T) {
	var w io.Writer
	var first logCounter
	t.Run("first", func(t *testing.T) {
		first.TB = t
		w = simtest.LogWriter(&first)
		_, _ = io.WriteString(w, "in time\n")
	})
	if _, err := io.WriteString(w, "late\n"); err != nil || first.lines != 1 {
		t.Errorf("%d lines, %v", first.lines, err)
	}
}

type logCounter struct {
	testing.TB
	lines int
}

func (c *logCounter) Log(...any) { c.lines++ }
