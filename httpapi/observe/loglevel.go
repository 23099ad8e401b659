package observe

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// maxLevelBody is the longest body of PUT /config/local/log, in bytes.
const maxLevelBody = 1024

// logLevel is a log level that can change after loggers were copied.
type logLevel struct{ value atomic.Int64 }

// control returns log with l in the place of its fixed level. As a sampler, l
// drops a line before it is built. As a hook, it covers derived loggers that
// have replaced the sampler.
func (l *logLevel) control(log zerolog.Logger) zerolog.Logger {
	l.value.Store(int64(log.GetLevel()))
	return log.Level(zerolog.TraceLevel).Sample(l).Hook(l)
}

// Sample implements zerolog.Sampler.
func (l *logLevel) Sample(level zerolog.Level) bool { return int64(level) >= l.value.Load() }

// Run implements zerolog.Hook.
func (l *logLevel) Run(e *zerolog.Event, level zerolog.Level, _ string) {
	if !l.Sample(level) {
		e.Discard()
	}
}

// parseLevel accepts etcd's names, their first letters, and those of --log-level.
func parseLevel(name string) (zerolog.Level, bool) {
	switch strings.ToLower(name) {
	case "critical", "c", "fatal", "panic":
		return zerolog.FatalLevel, true
	case "error", "e":
		return zerolog.ErrorLevel, true
	case "warning", "w", "warn":
		return zerolog.WarnLevel, true
	case "notice", "n", "info", "i":
		return zerolog.InfoLevel, true
	case "debug", "d":
		return zerolog.DebugLevel, true
	case "trace", "t":
		return zerolog.TraceLevel, true
	}
	return zerolog.NoLevel, false
}

// ServeLogLevel handles PUT /config/local/log (docs/internals/v2-contract.md §4.7). The request must
// have passed an httpserver.Receiver.
func (o *Observer) ServeLogLevel(w http.ResponseWriter, r *http.Request) {
	var asked struct{ Level string }
	if body := httpserver.ReceivedBody(r); len(body) > maxLevelBody || json.Unmarshal(body, &asked) != nil {
		reply.Message(w, http.StatusBadRequest, "Invalid json body")
		return
	}
	level, ok := parseLevel(asked.Level)
	if !ok {
		reply.Message(w, http.StatusBadRequest, "Invalid log level "+asked.Level)
		return
	}
	o.level.value.Store(int64(level))
	o.always.Info().Stringer("to", level).Str("client", r.RemoteAddr).Msg("the log level was changed")
	w.WriteHeader(http.StatusNoContent)
}
