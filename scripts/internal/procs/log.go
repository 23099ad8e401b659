package procs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// Tail reads the new lines of a member's log. It is not safe for concurrent use.
type Tail struct {
	Member *Member

	path string
	at   int64
	rest []byte // incomplete last line
}

// Tail returns a reader that starts at the current end of the log.
func (m *Member) Tail() (*Tail, error) {
	info, err := os.Stat(m.Log)
	if os.IsNotExist(err) {
		return &Tail{Member: m, path: m.Log}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("procs: %w", err)
	}
	return &Tail{Member: m, path: m.Log, at: info.Size()}, nil
}

// Lines returns all complete lines of the member's log.
func (m *Member) Lines() ([]string, error) { return (&Tail{Member: m, path: m.Log}).Lines() }

// Lines returns the complete lines written since the last call.
func (t *Tail) Lines() ([]string, error) {
	f, err := os.Open(t.path)
	if os.IsNotExist(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("procs: %w", err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.NewSectionReader(f, t.at, 1<<62))
	if err != nil {
		return nil, fmt.Errorf("procs: read log: %w", err)
	}
	t.at += int64(len(text))
	t.rest = append(t.rest, text...)
	var lines []string
	for {
		line, after, whole := bytes.Cut(t.rest, []byte("\n"))
		if !whole {
			return lines, nil
		}
		lines, t.rest = append(lines, string(line)), after
	}
}

// WithLog returns err with the end of the member's log appended.
func (m *Member) WithLog(err error) error {
	text, readErr := os.ReadFile(m.Log)
	if readErr != nil {
		return errors.Join(err, readErr)
	}
	return fmt.Errorf("%w; the log of %s ends with:\n%s", err, m.Name, text[max(0, len(text)-2000):])
}

// Crashes returns the unexpected exits of all members, and the log lines that show a crash or a
// data race.
func (c *Cluster) Crashes() ([]string, error) {
	var out []string
	for _, m := range c.processes() {
		m.Running() // records an exit
		if m.unexpectedExit != "" {
			out = append(out, m.Name+" ended by itself: "+m.unexpectedExit)
		}
		lines, err := crashLines(m.Log)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			out = append(out, m.Name+": "+l)
		}
	}
	return out, nil
}

func crashLines(path string) ([]string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("procs: read log: %w", err)
	}
	var out []string
	for line := range strings.Lines(string(text)) {
		for _, bad := range []string{"panic:", "fatal error", "DATA RACE", "[signal SIG", "SIGSEGV", "SIGBUS", "SIGABRT"} {
			if strings.Contains(line, bad) {
				out = append(out, strings.TrimSpace(line))
				break
			}
		}
	}
	return out, nil
}
