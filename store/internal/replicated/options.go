package replicated

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/storefiles"
)

// Options configures a Store. Dir and Groups are required. The fields are explained at those of the
// same names in store.Options.
type Options struct {
	Dir           string
	Group, Groups int // a group with indexes of its own is group 0 of 1
	FirstIndex    uint64

	MustExist, Rebuild bool
	ValueThreshold     int64 // see badgerguard.Options

	QuickOpen bool // see badgerguard.Options

	FlushInterval           time.Duration
	CacheBytes, MemoryBytes int64
	Scratch                 storefiles.Scratch
	Logger                  zerolog.Logger

	Room     func()
	Headroom func() int64
}

// The defaults of Options.
const (
	DefaultFlushInterval = 250 * time.Millisecond
	DefaultCacheBytes    = 128 << 20 // of all groups together
)

func (o *Options) setDefaults() {
	if o.Headroom == nil {
		o.Headroom = func() int64 { return math.MaxInt64 }
	}
	if o.FlushInterval == 0 {
		o.FlushInterval = DefaultFlushInterval
	}
	if o.CacheBytes == 0 && o.Groups > 0 {
		o.CacheBytes = DefaultCacheBytes / int64(o.Groups)
		if o.MemoryBytes != 0 {
			o.CacheBytes = min(o.CacheBytes, o.MemoryBytes/8)
		}
	}
}

// Validate returns all errors in the options, joined. New and NewLoader expect valid options.
func (o *Options) Validate() error {
	var errs []error
	if o.Dir == "" {
		errs = append(errs, errors.New("store: Dir is empty"))
	}
	if o.Groups < 1 || o.Group < 0 || o.Group >= o.Groups {
		errs = append(errs, fmt.Errorf("store: there is no group %d of %d", o.Group, o.Groups))
	}
	if o.CacheBytes < 0 {
		errs = append(errs, fmt.Errorf("store: CacheBytes is %d", o.CacheBytes))
	}
	if o.MemoryBytes < 0 {
		errs = append(errs, fmt.Errorf("store: MemoryBytes is %d", o.MemoryBytes))
	}
	if o.FlushInterval < 0 {
		errs = append(errs, fmt.Errorf("store: FlushInterval is %v", o.FlushInterval))
	}
	return errors.Join(errs...)
}

func (o *Options) dbOptions() mvcc.DBOptions {
	return mvcc.DBOptions{
		Options: badgerguard.Options{
			ValueThreshold: o.ValueThreshold,

			Logger: o.Logger, Room: o.Room, Headroom: o.Headroom, QuickOpen: o.QuickOpen,
		},
		Memory: mvcc.Memory(o.MemoryBytes),
	}
}
