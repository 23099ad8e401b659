package main

import (
	"io"
	"strings"
	"sync/atomic"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/grpclog"
)

// grpcLog passes the warnings and errors of grpc-go to our log, at debug level: they are about single
// clients, who get an error themselves. grpc-go has one log for the process.
var grpcLog libraryLog

// libraryLog drops its lines until it has a logger.
type libraryLog struct {
	to atomic.Pointer[zerolog.Logger]
}

// captureGRPCLog must run before grpc-go is used.
func captureGRPCLog() { grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, &grpcLog, io.Discard)) }

func (l *libraryLog) Write(p []byte) (int, error) {
	if log := l.to.Load(); log != nil {
		log.Debug().Str("component", "grpc").Str("text", strings.TrimSpace(string(p))).Msg("grpc-go reports")
	}
	return len(p), nil
}
