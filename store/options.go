package store

import (
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/storefiles"
)

// Options configures a Store. Dir and Groups are required.
type Options struct {
	Dir    string // directory for this group only; created if missing
	Group  int    // 0…Groups-1
	Groups int    // key groups of the cluster; this one hands out indexes ≡ Group (mod Groups)

	// FirstIndex is the frontier of a new store; its first event gets a higher index. An existing
	// store uses it only in StartLineage.
	FirstIndex uint64

	// MustExist makes Open return ErrDamaged instead of creating a store.
	MustExist bool
	// Rebuild opens a store even if it is marked corrupt, and overrides MustExist.
	Rebuild bool

	History       int           // number of events to keep; 0 means DefaultHistory
	FlushInterval time.Duration // longest wait before a flush; 0 means DefaultFlushInterval
	CacheBytes    int64         // size of the caches of nodes; 0 derives it from Groups and MemoryBytes
	Logger        zerolog.Logger

	limits limits // set only by tests

	// MemoryBytes is the approximate memory available to this store. Below 512 MiB its memtables
	// and caches shrink in proportion. 0 means no limit.
	MemoryBytes int64
	// Scratch is for use inside this module.
	Scratch storefiles.Scratch

	// Room, if not nil, is called before writes to the disk and may free space. It must be safe for
	// concurrent use.
	Room func()
	// Headroom returns how many bytes compactions may write to the disk now, before they free their
	// input. It must be safe for concurrent use. nil means no limit, and no search for garbage in the
	// background, so that a tool does not rewrite the store that it reads.
	Headroom func() int64

	// Lasting is nil for tools, which carry on the lasting versions that a store has, and begin none.
	Lasting *LastingOptions
}

// The defaults of Options.
const (
	DefaultHistory       = 100_000
	DefaultFlushInterval = replicated.DefaultFlushInterval // 250 ms
)

func (o *Options) setDefaults() {
	if o.limits == (limits{}) {
		o.limits = limits{removed: defaultRemoved, expired: defaultExpired, swept: defaultSwept}
	}
	if o.History == 0 {
		o.History = DefaultHistory
	}
}

// validate returns all errors in the options, joined.
func (o *Options) validate() error {
	base := o.base()
	err := base.Validate()
	if o.History < 0 {
		err = errors.Join(err, fmt.Errorf("store: History is %d", o.History))
	}
	return err
}

// base returns the options that do not depend on the tree.
func (o *Options) base() replicated.Options {
	return replicated.Options{
		Dir: o.Dir, Group: o.Group, Groups: o.Groups, FirstIndex: o.FirstIndex,
		MustExist: o.MustExist, Rebuild: o.Rebuild,
		FlushInterval: o.FlushInterval, CacheBytes: o.CacheBytes, MemoryBytes: o.MemoryBytes, Scratch: o.Scratch,
		Logger: o.Logger, Room: o.Room, Headroom: o.Headroom,
	}
}

// limits bounds the work of one transaction, so that other writes do not wait long.
type limits struct {
	removed int // descendants above which a directory is removed lazily
	expired int // entries of the expiry queue that one OpAdvance handles
	swept   int // keys that one step of the sweeper examines
}

// A thousand nodes take about ten milliseconds. All limits but defaultSwept affect the results of
// Apply, so changing them needs a new command format.
const (
	defaultRemoved = 1024
	defaultExpired = 1024
	defaultSwept   = 512

	// removedBytes is the size of the descendants above which a directory is removed lazily.
	removedBytes = 4 << 20
)
