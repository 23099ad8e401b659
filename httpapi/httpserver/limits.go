package httpserver

import (
	"cmp"
	"time"

	"github.com/witan-kv/witan/httpapi/budget"
)

// Limits bound the time and the memory that clients may take. A field that is 0
// has its default: the constant of the same name.
type Limits struct {
	HeaderTimeout, IdleTimeout, WriteTimeout time.Duration
	MaxHeaderBytes, MaxBodyBytes             int

	// MaxBufferBytes is the memory for large bodies and answers together. Its
	// default is that of budget.ForProcess.
	MaxBufferBytes int64
}

// WithDefaults returns l with the constant defaults filled in.
func (l Limits) WithDefaults() Limits {
	l.HeaderTimeout = cmp.Or(l.HeaderTimeout, HeaderTimeout)
	l.IdleTimeout = cmp.Or(l.IdleTimeout, IdleTimeout)
	l.WriteTimeout = cmp.Or(l.WriteTimeout, WriteTimeout)
	l.MaxHeaderBytes = cmp.Or(l.MaxHeaderBytes, MaxHeaderBytes)
	l.MaxBodyBytes = cmp.Or(l.MaxBodyBytes, MaxBodyBytes)
	return l
}

// NewBudget returns the memory for the clients of a process that may use memoryLimit bytes.
func (l Limits) NewBudget(memoryLimit int64) *budget.Budget {
	if l.MaxBufferBytes > 0 {
		return budget.New(l.MaxBufferBytes)
	}
	return budget.ForProcess(memoryLimit)
}
