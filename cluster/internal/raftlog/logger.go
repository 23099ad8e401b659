package raftlog

import (
	"fmt"
	stdlog "log"
	"runtime"
	"strings"
	"sync"

	"github.com/lni/dragonboat/v4/logger"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/testseam"
)

// raftLogger forwards Dragonboat's log at lower levels. Dragonboat warns about things that raft
// recovers from by itself, and its transport logs several errors for every member that stops.
type raftLogger struct {
	log    zerolog.Logger
	errors zerolog.Level
}

var _ logger.ILogger = raftLogger{}

func (l raftLogger) SetLevel(logger.LogLevel) {}

func (l raftLogger) Debugf(format string, args ...any)   { l.log.Trace().Msgf(format, args...) }
func (l raftLogger) Infof(format string, args ...any)    { l.log.Debug().Msgf(format, args...) }
func (l raftLogger) Warningf(format string, args ...any) { l.log.Debug().Msgf(format, args...) }
func (l raftLogger) Errorf(format string, args ...any) {
	l.log.WithLevel(l.errors).Msgf(format, args...)
}

// Panicf implements logger.ILogger. Dragonboat relies on it not to return.
func (l raftLogger) Panicf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	l.log.Error().Msg(firstLine(text))
	if halt := panicHandler.Load(); halt != nil {
		(*halt)(text)
	}
	panic(text)
}

// loggerOnce guards the global loggers. With several members in one process, the first one's logger
// gets all lines.
var loggerOnce sync.Once

// installLoggers sends the output of Dragonboat and of the standard logger to log.
func installLoggers(log zerolog.Logger) {
	loggerOnce.Do(func() {
		logger.SetLoggerFactory(func(pkg string) logger.ILogger {
			l := raftLogger{log: log.With().Str("component", pkg).Logger(), errors: zerolog.WarnLevel}
			if pkg == "transport" {
				l.errors = zerolog.DebugLevel
			}
			return l
		})
		if !testseam.KeepStandardLog {
			stdlog.SetFlags(0)
			stdlog.SetOutput(standardLog{log})
		}
	})
}

// standardLog receives the lines of Go's standard logger, which Pebble shares with every other
// package in the process. When Pebble cannot write its manifest, it panics in its own goroutine. The
// line before that is the only chance to halt first.
type standardLog struct{ log zerolog.Logger }

// Write implements io.Writer for one line.
func (l standardLog) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	if caller := logCaller(); !strings.HasPrefix(caller, pebblePackage) {
		l.log.Warn().Str("function", caller).Str("text", text).Msg("a library has logged a message")
		return len(line), nil
	}
	if halt := panicHandler.Load(); halt != nil && mentionsDiskError(text) {
		l.log.Error().Str("component", "pebble").Msg(text)
		(*halt)(text)
	}
	l.log.Debug().Str("component", "pebble").Msg(text)
	return len(line), nil
}

// pebblePackage begins the names of all functions of package pebble.
const pebblePackage = "github.com/cockroachdb/pebble."

// logCaller returns the name of the function that has called package log. The text of a line cannot
// tell its origin, because it may quote another server. Only standardLog.Write may call it.
func logCaller() string {
	const skip = 3 // runtime.Callers, logCaller and Write
	var calls [8]uintptr
	frames := runtime.CallersFrames(calls[:runtime.Callers(skip, calls[:])])
	for {
		frame, more := frames.Next()
		if !more || !strings.HasPrefix(frame.Function, "log.") {
			return frame.Function
		}
	}
}
