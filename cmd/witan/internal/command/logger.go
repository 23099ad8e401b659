package command

import (
	"io"
	"os"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cmd/witan/internal/systemd"
)

// NewLogger returns the logger of the process. It writes plain lines to a terminal and JSON lines
// elsewhere, with a priority prefix for the journal. level must be a valid --log-level.
func NewLogger(w io.Writer, level string) zerolog.Logger {
	if f, ok := w.(*os.File); ok && isatty.IsTerminal(f.Fd()) {
		w = zerolog.ConsoleWriter{Out: w, TimeFormat: "2006-01-02 15:04:05.000"}
	} else if systemd.IsJournal(w) {
		w = systemd.LevelWriter{Writer: w}
	}
	if level == "dpanic" { // zap's name for panics in development
		level = "panic"
	}
	l, err := zerolog.ParseLevel(level)
	if err != nil {
		l = zerolog.InfoLevel
	}
	return zerolog.New(w).Level(l).Hook(stamp{})
}

// stamp adds a timestamp with milliseconds. zerolog's own can be configured only by a global
// variable.
type stamp struct{}

// Run implements zerolog.Hook.
func (stamp) Run(e *zerolog.Event, _ zerolog.Level, _ string) {
	e.Str(zerolog.TimestampFieldName, time.Now().UTC().Format("2006-01-02T15:04:05.000Z07:00"))
}
