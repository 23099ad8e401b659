package cli

import (
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	progressInterval = 100 * time.Millisecond
	eraseLine        = "\r\x1b[K"
)

// Progress is a line on standard error that is rewritten in place. It prints
// nothing unless that is a terminal. It is safe for concurrent use.
type Progress struct {
	out io.Writer

	mu      sync.Mutex
	updated time.Time
	visible bool
}

// Progress starts a progress line. Work that ends quickly never shows it.
func (a *App) Progress() *Progress {
	p := &Progress{out: io.Discard, updated: time.Now()}
	if hasEscapes(a.Stderr) {
		p.out = a.Stderr
	}
	return p
}

// Updatef replaces the line, at most ten times a second.
func (p *Progress) Updatef(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.updated) >= progressInterval {
		p.updated, p.visible = time.Now(), true
		fmt.Fprint(p.out, eraseLine+Escape(oneLine(fmt.Sprintf(format, args...))))
	}
}

// Clear removes the line, so that other output can follow.
func (p *Progress) Clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.visible {
		p.visible = false
		fmt.Fprint(p.out, eraseLine)
	}
}
