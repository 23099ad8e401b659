package audit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	maxBuffered = 4 << 20         // bytes not yet written
	closeTime   = 5 * time.Second // how long Close waits for the disk
)

// Entry is one line. It has no field for a value, a query or a password.
type Entry struct {
	Time         time.Time `json:"time"`
	RequestID    string    `json:"requestId"`
	User         string    `json:"user"`                  // verified; "" for a guest
	ClaimedUser  string    `json:"claimedUser,omitempty"` // an existing user whose password was not accepted
	Certificate  string    `json:"certificate,omitempty"` // subject of the client's verified certificate
	Address      string    `json:"address"`
	ForwardedFor string    `json:"forwardedFor,omitempty"` // not verified
	Method       string    `json:"method"`
	Path         string    `json:"path"`
	Key          string    `json:"key,omitempty"`
	Keys         []string  `json:"keys,omitempty"` // of a batch or a transaction
	Change       *Change   `json:"change,omitempty"`
	Outcome      string    `json:"outcome"`
	Status       int       `json:"status"`
	Index        uint64    `json:"index,omitempty"`

	// Of the v3 API.
	Call     string `json:"call,omitempty"` // the gRPC method, whatever the encoding
	RangeEnd string `json:"rangeEnd,omitempty"`
	Code     string `json:"code,omitempty"` // of gRPC, by name
	Revision int64  `json:"revision,omitempty"`

	// Repeats is how many equal reads the line stands for, if they were counted (RecordPoll).
	Repeats int `json:"repeats,omitempty"`
}

// Change is what a request asks of users, roles or members. Entry.Outcome says whether it was done.
type Change struct {
	Op          string   `json:"op"`
	Name        string   `json:"name,omitempty"` // of the user or role, or the id of the member
	NewPassword bool     `json:"newPassword,omitempty"`
	GrantRoles  []string `json:"grantRoles,omitempty"`
	RevokeRoles []string `json:"revokeRoles,omitempty"`
	GrantRead   []string `json:"grantRead,omitempty"` // key patterns, as the next three
	GrantWrite  []string `json:"grantWrite,omitempty"`
	RevokeRead  []string `json:"revokeRead,omitempty"`
	RevokeWrite []string `json:"revokeWrite,omitempty"`
	PeerURLs    []string `json:"peerURLs,omitempty"`
}

// Log is an open audit log. Its methods may be called concurrently.
type Log struct {
	open   func() (io.WriteCloser, error)
	logger zerolog.Logger

	wake, reopen, stop, done chan struct{}

	// Owned by run.
	out  io.WriteCloser
	torn bool // the last write ended inside a line

	mu      sync.Mutex
	lines   []byte
	dropped int               // lines that were lost and not yet reported in the audit log
	polls   map[pollID]*Entry // the last repeat of each polled read; empty if it has had none since its last line
}

// Open appends to the file at path, which it creates with mode 0600, or writes to standard output
// if path is "-". Later errors are reported to logger.
func Open(path string, logger zerolog.Logger) (*Log, error) {
	return start(func() (io.WriteCloser, error) {
		if path == "-" {
			return keptOpen{os.Stdout}, nil
		}
		return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	}, logger)
}

type keptOpen struct{ io.Writer }

func (keptOpen) Close() error { return nil }

func start(open func() (io.WriteCloser, error), logger zerolog.Logger) (*Log, error) {
	out, err := open()
	if err != nil {
		return nil, err
	}
	l := &Log{
		open: open, out: out, polls: map[pollID]*Entry{},
		logger: logger.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
		wake:   make(chan struct{}, 1), reopen: make(chan struct{}, 1),
		stop: make(chan struct{}), done: make(chan struct{}),
	}
	go l.run()
	return l, nil
}

// Record adds a line. It does not wait for the disk.
func (l *Log) Record(e *Entry) {
	line, err := json.Marshal(e)
	l.mu.Lock()
	fits := err == nil && len(l.lines) < maxBuffered
	if fits {
		l.lines = append(append(l.lines, line...), '\n')
	} else {
		l.dropped++
	}
	l.mu.Unlock()
	if !fits {
		l.logger.Error().Err(err).Msg("the audit log drops lines: its disk is too slow")
	}
	notify(l.wake)
}

// Reopen reopens the file by its name, in the background, for log rotation. If that fails, the old
// file stays in use.
func (l *Log) Reopen() { notify(l.reopen) }

// Close writes what is buffered and closes the file. It is called once.
func (l *Log) Close() {
	close(l.stop)
	select {
	case <-l.done:
	case <-time.After(closeTime):
		l.logger.Error().Msg("the audit log drops lines: its disk is too slow")
	}
}

func (l *Log) run() {
	defer close(l.done)
	window := time.NewTicker(repeatWindow)
	defer window.Stop()
	for {
		select {
		case <-window.C:
			l.recordRepeats()
		case <-l.wake:
			l.flush()
		case <-l.reopen:
			l.flush()
			l.rotate()
		case <-l.stop:
			l.recordRepeats()
			l.flush()
			l.report(l.out.Close())
			return
		}
	}
}

// flush writes the buffered lines, and then how many were lost.
func (l *Log) flush() {
	l.mu.Lock()
	lines, dropped := l.lines, l.dropped
	l.lines, l.dropped = nil, 0
	l.mu.Unlock()

	dropped += l.write(lines)
	if dropped == 0 {
		return
	}
	notice := fmt.Appendf(nil, "{\"time\":%q,\"dropped\":%d}\n", time.Now().UTC().Format(time.RFC3339Nano), dropped)
	if l.write(notice) > 0 {
		l.mu.Lock()
		l.dropped += dropped
		l.mu.Unlock()
	}
}

// write returns how many of the lines it could not write.
func (l *Log) write(lines []byte) (lost int) {
	if len(lines) == 0 {
		return 0
	}
	text := lines
	if l.torn {
		text = append([]byte{'\n'}, lines...)
	}
	n, err := l.out.Write(text)
	l.report(err)
	if n == 0 {
		return bytes.Count(lines, []byte{'\n'})
	}
	l.torn = text[n-1] != '\n'
	return bytes.Count(text[n:], []byte{'\n'})
}

func (l *Log) rotate() {
	out, err := l.open()
	if err != nil {
		l.logger.Error().Err(err).Msg("the audit log cannot be opened again; the old file stays in use")
		return
	}
	l.report(l.out.Close())
	l.out = out
}

func (l *Log) report(err error) {
	if err != nil {
		l.logger.Error().Err(err).Msg("the audit log drops lines: it cannot be written")
	}
}

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
