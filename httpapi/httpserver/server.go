package httpserver

import (
	"bytes"
	"context"
	"log"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/v3compat"
)

// New is NewWithHTTP2 for a handler that knows only HTTP/1. Package v3compat responds to the rest.
func New(h http.Handler, base context.Context, limits Limits, logger zerolog.Logger) *http.Server { //nolint:revive // base does not govern this call
	return NewWithHTTP2(v3compat.Wrap(h), base, limits, logger)
}

// NewWithHTTP2 returns a server that passes all requests to h, with contexts that derive from base. Its
// connections must implement Conn; see CountLengths. limits must come from Limits.WithDefaults.
func NewWithHTTP2(h http.Handler, base context.Context, limits Limits, logger zerolog.Logger) *http.Server { //nolint:revive // as for New
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetUnencryptedHTTP2(true) // only for package v3compat, so with small buffers
	return &http.Server{
		Handler:   rejectAmbiguousLength(h),
		Protocols: protocols,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: 4, MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerConnection: 64 << 10, WriteByteTimeout: limits.WriteTimeout,
		},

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
