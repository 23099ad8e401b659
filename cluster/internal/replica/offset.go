package replica

import "sync/atomic"

// indexesPerTerm leaves room for 25 elections a second, at the rate of package startindex.
const indexesPerTerm = 1000

// Offset turns raft's terms and indexes into those that clients see. A recovered cluster keeps its id and begins
// new logs, and so does a second restore of one backup. Clients such as Patroni reject a term that has fallen
// under one id. A survivor does not know the highest term that they saw, so both numbers count on from the
// cluster's first number, which the clock orders. The zero Offset changes nothing.
type Offset struct{ first atomic.Uint64 }

// Set takes the cluster's first number. Call it before the member serves.
func (o *Offset) Set(first uint64) { o.first.Store(first) }

// Term returns a term as clients see it.
func (o *Offset) Term(term uint64) uint64 { return o.first.Load()/indexesPerTerm + term }

// Index returns a raft index as clients see it.
func (o *Offset) Index(index uint64) uint64 { return o.first.Load() + index }
