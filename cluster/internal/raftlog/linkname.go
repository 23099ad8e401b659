package raftlog

import (
	"errors"
	"sync"
	_ "unsafe" // for go:linkname

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
)

// This file links to internals of Dragonboat that have no public API. Check each of them when
// Dragonboat is upgraded.

// newLogDB opens Dragonboat's default log store.
//
//go:linkname newLogDB github.com/lni/dragonboat/v4/internal/logdb.NewDefaultLogDB
func newLogDB(config.NodeHostConfig, config.LogDBCallback, []string, []string) (raftio.ILogDB, error)

// entrySliceSize is the capacity of the slice that Dragonboat allocates whenever all entries in
// memory are applied. With a single client that is after every write. The default is 512 entries,
// or 40 KB. minEntrySliceSize is how much of the capacity must be free, and must be less.
//
// Few entries are in flight, because concurrent commands share one. So 8 are enough, and make such
// a write a sixth cheaper without HTTP (BenchmarkPut).
// The only public way to set them is a file in the working directory.
//
//go:linkname entrySliceSize github.com/lni/dragonboat/v4/internal/raft.entrySliceSize
var entrySliceSize uint64

//go:linkname minEntrySliceSize github.com/lni/dragonboat/v4/internal/raft.minEntrySliceSize
var minEntrySliceSize uint64

// maxEntrySize limits the entries in one message to a follower; a longer entry goes alone. While a leader
// probes a follower that lags, it reads and sends such a message for every response to a heartbeat, and each
// linearizable read causes a heartbeat. With the default of 64 MiB that keeps a leader busy for minutes, and
// stalls all its groups.
//
//go:linkname maxEntrySize github.com/lni/dragonboat/v4/internal/raft.maxEntrySize
var maxEntrySize uint64

// shrinkBuffers must run before the first replica starts, because replicas read the variables.
var shrinkBuffers = sync.OnceValue(func() error {
	// The linker accepts the name of a variable that Dragonboat does not have. Ours is then zero.
	if min(entrySliceSize, minEntrySliceSize, maxEntrySize) == 0 {
		return errors.New("cluster: this program was built with a version of Dragonboat that it cannot use")
	}
	entrySliceSize, minEntrySliceSize, maxEntrySize = 8, 2, 512<<10
	return nil
})
