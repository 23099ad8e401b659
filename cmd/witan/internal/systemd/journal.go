package systemd

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// IsJournal reports whether w is connected to the journal. It compares the device and inode with
// $JOURNAL_STREAM, because the output may have been redirected after systemd set the variable.
func IsJournal(w io.Writer) bool {
	stream := os.Getenv("JOURNAL_STREAM")
	f, ok := w.(*os.File)
	if !ok || stream == "" {
		return false
	}
	var st unix.Stat_t
	return unix.Fstat(int(f.Fd()), &st) == nil && stream == fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

// LevelWriter prefixes each log line with its priority, as in sd-daemon(3). Otherwise journalctl -p
// treats all lines as "info".
type LevelWriter struct{ io.Writer }

// WriteLevel implements zerolog.LevelWriter.
func (w LevelWriter) WriteLevel(level zerolog.Level, line []byte) (int, error) {
	if _, err := w.Write(append(priority(level), line...)); err != nil {
		return 0, err
	}
	return len(line), nil
}

func priority(level zerolog.Level) []byte {
	switch level {
	case zerolog.TraceLevel, zerolog.DebugLevel:
		return []byte("<7>")
	case zerolog.WarnLevel:
		return []byte("<4>")
	case zerolog.ErrorLevel, zerolog.FatalLevel, zerolog.PanicLevel:
		return []byte("<3>")
	}
	return []byte("<6>")
}

// ErrorWriter prefixes each line of plain text with the priority of errors.
type ErrorWriter struct{ io.Writer }

func (w ErrorWriter) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		if _, err := w.Writer.Write(append(priority(zerolog.ErrorLevel), line...)); err != nil {
			return 0, err
		}
	}
	return len(text), nil
}
