package main

import (
	"flag"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
)

// limitFlags are the settings of docs/limits.md.
type limitFlags struct {
	KeyBytes    int `flag:"max-key-bytes" validate:"min=1,max=32768"`
	KeyDepth    int `flag:"max-key-depth" validate:"min=1,max=128"`
	HeaderBytes int `flag:"max-header-bytes" validate:"min=1024,max=1048576"`
	BodyBytes   int `flag:"max-body-bytes" validate:"min=1024,max=67108864"`
	BufferBytes int `flag:"max-buffer-bytes" validate:"min=0"`

	Connections        int `flag:"max-connections" validate:"min=0"`
	InFlight           int `flag:"max-inflight-requests" validate:"min=0"`
	InFlightPerAddress int `flag:"max-inflight-per-address" validate:"min=0"`
	Watches            int `flag:"max-watches" validate:"min=0"`
	Rate               int `flag:"max-request-rate" validate:"min=0"`

	HandshakeTimeout time.Duration `flag:"handshake-timeout" validate:"min=100ms"`
	HeaderTimeout    time.Duration `flag:"header-timeout" validate:"min=100ms"`
	BodyTimeout      time.Duration `flag:"body-timeout" validate:"min=100ms"`
	WriteTimeout     time.Duration `flag:"write-timeout" validate:"min=100ms"`
	IdleTimeout      time.Duration `flag:"idle-timeout" validate:"min=100ms"`
}

func defaultLimits() limitFlags {
	return limitFlags{
		KeyBytes: httpapi.MaxKeyBytes, KeyDepth: httpapi.MaxKeyDepth,
		HeaderBytes: httpserver.MaxHeaderBytes, BodyBytes: httpserver.MaxBodyBytes,
		InFlight: 8192, InFlightPerAddress: 4096, Watches: 100_000,
		HandshakeTimeout: 10 * time.Second, HeaderTimeout: httpserver.HeaderTimeout, BodyTimeout: 30 * time.Second,
		WriteTimeout: httpserver.WriteTimeout, IdleTimeout: httpserver.IdleTimeout,
	}
}

func (t *flagTable) defineLimits(l *limitFlags) {
	t.section("Limits for clients", ours, func(s *flag.FlagSet) {
		s.IntVar(&l.KeyBytes, "max-key-bytes", l.KeyBytes, "longest key that can be written")
		s.IntVar(&l.KeyDepth, "max-key-depth", l.KeyDepth, "most parts of a key that can be written")
		s.IntVar(&l.HeaderBytes, "max-header-bytes", l.HeaderBytes, "longest request line and headers")
		s.IntVar(&l.BodyBytes, "max-body-bytes", l.BodyBytes, "longest body of a request")
		s.IntVar(&l.BufferBytes, "max-buffer-bytes", l.BufferBytes, "memory for large bodies and answers, 0 for an eighth of --memory-limit")
		s.IntVar(&l.Connections, "max-connections", l.Connections, "open connections, 0 for what ulimit -n leaves")
		s.IntVar(&l.InFlight, "max-inflight-requests", l.InFlight, "requests served at once, without watches, 0 for no limit")
		s.IntVar(&l.InFlightPerAddress, "max-inflight-per-address", l.InFlightPerAddress, "requests of one IP address served at once, 0 for no limit")
		s.IntVar(&l.Watches, "max-watches", l.Watches, "open watches, 0 for no limit")
		s.IntVar(&l.Rate, "max-request-rate", l.Rate, "requests per second of one user or IP address, 0 for no limit")
		s.DurationVar(&l.HandshakeTimeout, "handshake-timeout", l.HandshakeTimeout, "time for the TLS handshake")
		s.DurationVar(&l.HeaderTimeout, "header-timeout", l.HeaderTimeout, "time to send the headers of a request")
		s.DurationVar(&l.BodyTimeout, "body-timeout", l.BodyTimeout, "time to send a body; each 32 KiB add a second")
		s.DurationVar(&l.WriteTimeout, "write-timeout", l.WriteTimeout, "time to read an event or 64 KiB of an answer")
		s.DurationVar(&l.IdleTimeout, "idle-timeout", l.IdleTimeout, "time between two requests of a connection")
	})
}

func (l *limitFlags) server() httpserver.Limits {
	return httpserver.Limits{
		HeaderTimeout: l.HeaderTimeout, IdleTimeout: l.IdleTimeout, WriteTimeout: l.WriteTimeout,
		MaxHeaderBytes: l.HeaderBytes, MaxBodyBytes: l.BodyBytes, MaxBufferBytes: int64(l.BufferBytes),
	}
}

func (l *limitFlags) admission() admission.Limits {
	return admission.Limits{InFlight: l.InFlight, InFlightPerAddress: l.InFlightPerAddress, Watches: l.Watches, Rate: l.Rate}
}

// slots returns the places for connections at some listeners, if the file
// descriptors allow for available. A listener holds one while it waits, so each needs one.
func (l *limitFlags) slots(available int, listeners []port) slots {
	if l.Connections > 0 {
		available = min(available, max(l.Connections, len(listeners)))
	}
	return make(slots, available)
}
