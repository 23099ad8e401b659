package simtest

import (
	"io"
	"strings"
	"sync"
	"testing"
)

// LogWriter returns a writer to the log of a test, which drops its lines once the test has ended.
//
// Dragonboat's logger is global, and stays that of the first member in the process. A line that it
// got during a later test would otherwise end the run with a panic.
func LogWriter(tb testing.TB) io.Writer {
	w := &logWriter{tb: tb}
	tb.Cleanup(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.tb = nil
	})
	return w
}

type logWriter struct {
	mu sync.Mutex
	tb testing.TB // nil after the test
}

func (w *logWriter) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tb != nil {
		w.tb.Log(strings.TrimSuffix(string(line), "\n"))
	}
	return len(line), nil
}
