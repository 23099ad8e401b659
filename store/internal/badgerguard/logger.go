package badgerguard

import (
	"fmt"
	"strings"

	"github.com/rs/zerolog"
)

// This file holds every text of Badger's log that the package depends on. Each is the beginning
// of a format string. TestLogFormatsInBadgerSource fails if an upgrade of Badger changes one.

// Badger has no callbacks for compactions, but it logs these messages from the goroutines that
// compact. The first argument of each is the number of the compactor.
const (
	logTableBuilt       = "[%d] LOG Compact. Added %d keys." // before the file is created
	logCompactionDone   = "[Compactor: %d] Compaction for level: %d DONE"
	logCompactionFailed = "[Compactor: %d] LOG Compact FAILED"
)

// After a failed fsync of the value log Badger continues as if nothing were lost. It retries a
// failed flush or compaction forever, next to the files that the first attempt has left.
const (
	logValueLogSyncFailed = "Error while curlf sync"
	logFlushFailed        = "error flushing memtable to disk"
	logWriteFailed        = "writeRequests"
)

// failureFormats are the warnings and errors after which the database must not be written.
var failureFormats = []string{logValueLogSyncFailed, logFlushFailed, logWriteFailed, logCompactionFailed}

// logger is the badger.Logger of a DB. It passes the messages above to the guards, and all
// messages to the log. Info and debug messages are logged one level lower, because Badger reports
// every compaction and every replayed file.
type logger struct {
	log         zerolog.Logger
	failure     *firstError
	compactions *compactionGuard
	valueWrites *valueWrites
}

func (l logger) Errorf(format string, args ...any) {
	l.detectFailure(format, args)
	l.write(l.log.Error(), format, args)
	if strings.HasPrefix(format, logValueLogSyncFailed) {
		l.valueWrites.syncFailed()
	}
}

func (l logger) Warningf(format string, args ...any) {
	l.detectFailure(format, args)
	l.write(l.log.Warn(), format, args)
	l.trackCompaction(format, args)
}

func (l logger) Infof(format string, args ...any) { l.write(l.log.Debug(), format, args) }

func (l logger) Debugf(format string, args ...any) {
	l.write(l.log.Trace(), format, args)
	l.trackCompaction(format, args)
}

func (l logger) write(e *zerolog.Event, format string, args []any) {
	e.Str("engine", "badger").Msgf(strings.TrimSpace(format), args...)
}

// detectFailure records the message as a failure if it is one of failureFormats.
func (l logger) detectFailure(format string, args []any) {
	for _, prefix := range failureFormats {
		if !strings.HasPrefix(format, prefix) {
			continue
		}
		err := fmt.Errorf("store: %.300s", strings.TrimSpace(fmt.Sprintf(format, args...)))
		for _, a := range args {
			if cause, ok := a.(error); ok {
				err = fmt.Errorf("store: badger: %s: %w", prefix, cause)
			}
		}
		l.failure.set(err)
	}
}

// trackCompaction reports the progress of a compaction to its guard, which may block it.
func (l logger) trackCompaction(format string, args []any) {
	if len(args) < 2 {
		return
	}
	compactor, ok := args[0].(int)
	if !ok {
		return
	}
	switch {
	case strings.HasPrefix(format, logTableBuilt):
		keys, _ := args[1].(uint64)
		l.compactions.begin(compactor, keys)
	case strings.HasPrefix(format, logCompactionDone):
		l.compactions.end(compactor, true)
	case strings.HasPrefix(format, logCompactionFailed):
		l.compactions.end(compactor, false)
	}
}
