package httpserver

import (
	"bytes"
	"context"
	"log"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"
)

// New returns a server of HTTP/1 that passes all requests to h, with contexts that derive from base. Its
// connections must implement Conn; see CountLengths. limits must come from Limits.WithDefaults.
func New(h http.Handler, base context.Context, limits Limits, logger zerolog.Logger) *http.Server { //nolint:revive // base does not govern this call
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	return &http.Server{
		Handler:   rejectAmbiguousLength(h),
		Protocols: protocols,

		ReadHeaderTimeout: limits.HeaderTimeout,
		IdleTimeout:       limits.IdleTimeout,
		MaxHeaderBytes:    limits.MaxHeaderBytes,
		BaseContext:       func(net.Listener) context.Context { return base },
		ConnContext:       withConn,
		ConnState:         clearWriteDeadline,
		ErrorLog:          ErrorLog(logger, zerolog.WarnLevel),
	}
}

// clearWriteDeadline clears the write deadline of the previous response when a
// connection becomes idle.
func clearWriteDeadline(c net.Conn, state http.ConnState) {
	if state == http.StateIdle {
		// If the connection is broken, the next read fails too.
		_ = c.SetWriteDeadline(time.Time{})
	}
}

// ErrorLog returns a log for the standard library, which writes to logger.
func ErrorLog(logger zerolog.Logger, level zerolog.Level) *log.Logger {
	return log.New(errorLog{logger, level}, "", 0)
}

type errorLog struct {
	log   zerolog.Logger
	level zerolog.Level
}

func (l errorLog) Write(p []byte) (int, error) {
	l.log.WithLevel(l.level).Msg(string(bytes.TrimSpace(p)))
	return len(p), nil
}
