package httpserver

import (
	"cmp"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/budget"
)

// The defaults of Limits. How many connections there are is bounded by the listener.
const (
	// HeaderTimeout is how long a new connection may stay without a request,
	// and how long the header of a request may take from its first byte.
	HeaderTimeout = 30 * time.Second

	// IdleTimeout is how long a connection may wait for its next request. It exceeds the 90 s of
	// Go's client, so that the client closes first. If the server did, it could cut off a write,
	// and the client would not know whether a retry is safe.
	IdleTimeout = 3 * time.Minute

	// WriteTimeout is how long a client may take to read one event, or one chunk of a large
	// response, before it is disconnected. The deadline stays set until the connection is idle, so
	// it covers net/http's final flush.
	WriteTimeout = 10 * time.Second

	// MaxHeaderBytes is the longest request line with its headers (docs/internals/v2-contract.md §1.3).
	MaxHeaderBytes = 1 << 20
)

// The defaults of Limits for the v3 API, which are etcd's.
const (
	maxRequestBytes = 1536 << 10
	pingMinTime     = 5 * time.Second
	pingInterval    = 2 * time.Hour
	pingTimeout     = 20 * time.Second
)

// Limits bound the time and the memory that clients may take. A field that is 0
// has its default: the constant of the same name.
type Limits struct {
	HeaderTimeout, IdleTimeout, WriteTimeout time.Duration
	MaxHeaderBytes, MaxBodyBytes             int

	// MaxBufferBytes is the memory for large bodies and responses together. Its
	// default is that of budget.ForProcess.
	MaxBufferBytes int64

	// MaxRequestBytes is the longest request of the v3 API, as a protocol buffer. Its default is 1.5 MiB.
	MaxRequestBytes int

	// MaxConcurrentStreams is how many calls a gRPC connection may have open. By default there is no limit.
	MaxConcurrentStreams uint32

	// PingMinTime is how often a gRPC client may ping (5 s). The server pings a connection that has been
	// silent for PingInterval (2 h), and closes it unless it responds in PingTimeout (20 s).
	PingMinTime, PingInterval, PingTimeout time.Duration
}

// WithDefaults returns l with the constant defaults filled in.
func (l Limits) WithDefaults() Limits {
	l.HeaderTimeout = cmp.Or(l.HeaderTimeout, HeaderTimeout)
	l.IdleTimeout = cmp.Or(l.IdleTimeout, IdleTimeout)
	l.WriteTimeout = cmp.Or(l.WriteTimeout, WriteTimeout)
	l.MaxHeaderBytes = cmp.Or(l.MaxHeaderBytes, MaxHeaderBytes)
	l.MaxBodyBytes = cmp.Or(l.MaxBodyBytes, MaxBodyBytes)
	l.MaxRequestBytes = cmp.Or(l.MaxRequestBytes, maxRequestBytes)
	l.PingMinTime = cmp.Or(l.PingMinTime, pingMinTime)
	l.PingInterval = cmp.Or(l.PingInterval, pingInterval)
	l.PingTimeout = cmp.Or(l.PingTimeout, pingTimeout)
	return l
}

// NewBudget returns the memory budget of a process that may use memoryLimit bytes.
func (l Limits) NewBudget(memoryLimit int64) *budget.Budget {
	if l.MaxBufferBytes > 0 {
		return budget.New(l.MaxBufferBytes)
	}
	return budget.ForProcess(memoryLimit)
}
