package badgerguard

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/skl"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/ristretto/v2/z"
)

// Badger has no API to flush its memtable, or to compact chosen tables. Flatten never rewrites the
// last level, and does not ask whether its output fits the disk. This file is the only access to the
// private parts that do both, and to those that bound its memory.
//
// TestInternalsMatchBadgerSource compares the declarations below with Badger's. Other tests use every
// field that is found by name.

// privateFields has the paths from badger.DB to the fields that this package finds by name.
var privateFields = strings.Fields(`allocPool imm lock lc.levels.RWMutex lc.levels.tables mt.opt.MemTableSize
	mt.sl.arena.buf mt.sl.arena.n opt.maxBatchCount opt.maxBatchSize orc.Mutex orc.discardTs vlog.discardStats
	vlog.filesLock vlog.filesMap.lock vlog.filesMap.MmapFile.Data vlog.maxFid vlog.numEntriesWritten vlog.opt
	vlog.writableLogOffset`)

// checkFields returns an error if Badger lacks a field, which would otherwise show only on a full disk. A
// running program cannot see the layouts of the copied structs.
func checkFields(paths []string) error {
	for _, path := range paths {
		t := reflect.TypeFor[badger.DB]()
		for name := range strings.SplitSeq(path, ".") {
			for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
				t = t.Elem()
			}
			var f reflect.StructField
			if t.Kind() == reflect.Struct {
				f, _ = t.FieldByName(name)
			}
			if t = f.Type; t == nil {
				return fmt.Errorf("store: this program was built with a version of Badger that it cannot use: it has no field %s", path)
			}
		}
	}
	return nil
}

//go:linkname stopCompactions github.com/dgraph-io/badger/v4.(*DB).stopCompactions
func stopCompactions(*badger.DB)

//go:linkname startCompactions github.com/dgraph-io/badger/v4.(*DB).startCompactions
func startCompactions(*badger.DB)

//go:linkname runCompactDef github.com/dgraph-io/badger/v4.(*levelsController).runCompactDef
func runCompactDef(s *levelsController, id, l int, cd compactDef) error

// These types are only pointed to.
type (
	levelsController struct{}
	levelHandler     struct{}
)

// These types have the memory layout of Badger's types with the same names.
//
//nolint:unused // Badger uses the fields
type (
	targets struct {
		baseLevel int
		targetSz  []int64
		fileSz    []int64
	}
	compactionPriority struct {
		level        int
		score        float64
		adjusted     float64
		dropPrefixes [][]byte
		t            targets
	}
	keyRange struct {
		left  []byte
		right []byte
		inf   bool
		size  int64
	}
	compactDef struct {
		compactorId  int //nolint:revive // Badger's name
		t            targets
		p            compactionPriority
		thisLevel    *levelHandler
		nextLevel    *levelHandler
		top          []*table.Table
		bot          []*table.Table
		thisRange    keyRange
		nextRange    keyRange
		splits       []keyRange
		thisSize     int64
		dropPrefixes [][]byte
	}
)

// Bits of y.ValueStruct.Meta.
const (
	bitDelete       byte = 1 << 0
	bitValuePointer byte = 1 << 1
)

// private follows a path of field names from a pointer to a struct. The result may be read and
// written. It panics if a field is missing.
func private(owner any, path ...string) reflect.Value {
	v := reflect.ValueOf(owner)
	for _, name := range path {
		f := reflect.Indirect(v).FieldByName(name)
		v = reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem() //nolint:gosec // the purpose of this file
	}
	return v
}

// field is private for a field whose type can be named. It panics if the type is another.
func field[T any](owner any, path ...string) *T {
	return private(owner, path...).Addr().Interface().(*T)
}

// lockedField points to a private field and to the lock that guards it.
type lockedField[T any] struct {
	lock  *sync.RWMutex
	value *T
}

func (l lockedField[T]) read(f func(T)) {
	l.lock.RLock()
	defer l.lock.RUnlock()
	f(*l.value)
}

// polledFields are the private fields that Poll reads on every call. They are looked up once, because
// a lookup by name is slow, and Badger never moves them.
type polledFields struct {
	tables         []lockedField[[]*table.Table] // by level
	activeValueLog lockedField[uint32]
}

func findPolledFields(db *badger.DB) polledFields {
	found := polledFields{activeValueLog: lockedField[uint32]{
		lock:  field[sync.RWMutex](db, "vlog", "filesLock"),
		value: field[uint32](db, "vlog", "maxFid"),
	}}
	for _, level := range private(db, "lc", "levels").Seq2() {
		found.tables = append(found.tables, lockedField[[]*table.Table]{
			lock:  field[sync.RWMutex](level.Interface(), "RWMutex"),
			value: field[[]*table.Table](level.Interface(), "tables"),
		})
	}
	return found
}

func (d *DB) levelsController() *levelsController {
	return (*levelsController)(private(d.Badger, "lc").UnsafePointer())
}

func (d *DB) levelHandler(level int) *levelHandler {
	return (*levelHandler)(private(d.Badger, "lc", "levels").Index(level).UnsafePointer())
}

// withTables calls f with the tables of a level: on level 0 the oldest first, on the others in the
// order of their keys. They stay open during the call, and afterwards while compactions are stopped.
func (d *DB) withTables(level int, f func([]*table.Table)) {
	d.polled.tables[level].read(f)
}

// tablesOf returns the tables of a level. Compactions must be stopped.
func (d *DB) tablesOf(level int) (tables []*table.Table) {
	d.withTables(level, func(t []*table.Table) { tables = slices.Clone(t) })
	return tables
}

// declareLogsFull makes the next request start a new memtable. With valueLog it also starts a new
// value log, if the active one has a value. Only the goroutine that writes may call it.
func (d *DB) declareLogsFull(valueLog bool) {
	lock := field[sync.RWMutex](d.Badger, "lock")
	lock.Lock()
	defer lock.Unlock()
	*field[int64](d.Badger, "mt", "opt", "MemTableSize") = 0
	if valueLog && d.valueLogEnd() > logHeader {
		*field[uint32](d.Badger, "vlog", "numEntriesWritten") = d.Badger.Opts().ValueLogMaxEntries + 1
	}
}

// flushing reports whether a full memtable has not become a table yet.
func (d *DB) flushing() bool {
	lock := field[sync.RWMutex](d.Badger, "lock")
	lock.RLock()
	defer lock.RUnlock()
	return private(d.Badger, "imm").Len() > 0
}

// valueLogEnd returns the offset at which the active value log is written next.
func (d *DB) valueLogEnd() int64 {
	return int64(field[atomic.Uint32](d.Badger, "vlog", "writableLogOffset").Load())
}

func (d *DB) garbageCounts() garbageCounts {
	return private(d.Badger, "vlog", "discardStats").Interface().(garbageCounts)
}

// bufferPool returns Badger's pool of up to eight table buffers, each several times the size of a memtable.
func (d *DB) bufferPool() *z.AllocatorPool { return *field[*z.AllocatorPool](d.Badger, "allocPool") }

// discardTs returns the argument of the last call of SetDiscardTs.
func (d *DB) discardTs() uint64 {
	lock := field[sync.Mutex](d.Badger, "orc", "Mutex")
	lock.Lock()
	defer lock.Unlock()
	return *field[uint64](d.Badger, "orc", "discardTs")
}

// activeValueLog returns the number of the value log that is being written.
func (d *DB) activeValueLog() (number uint32) {
	d.polled.activeValueLog.read(func(n uint32) { number = n })
	return number
}

// withCompleteLogs calls f with the memory map of each value log that is no longer written, if there are
// more than least logs. It skips those that are being closed.
func (d *DB) withCompleteLogs(least int, f func(mapped []byte)) {
	filesLock := field[sync.RWMutex](d.Badger, "vlog", "filesLock")
	var complete []any
	filesLock.RLock()
	if files := private(d.Badger, "vlog", "filesMap"); files.Len() > least {
		active := *field[uint32](d.Badger, "vlog", "maxFid")
		for number, file := range files.Seq2() {
			// Badger takes a log out of the map before it locks and deletes it.
			if number.Uint() != uint64(active) && field[sync.RWMutex](file.Interface(), "lock").TryRLock() {
				complete = append(complete, file.Interface())
			}
		}
	}
	filesLock.RUnlock()
	for _, file := range complete {
		f(*field[[]byte](file, "MmapFile", "Data"))
		field[sync.RWMutex](file, "lock").RUnlock()
	}
}

// setMemtableSize gives the following memtables, and all requests, the limits that Badger derives from size.
// Badger must be neither writing, flushing nor compacting.
func (d *DB) setMemtableSize(size int64) {
	for _, o := range []*badger.Options{field[badger.Options](d.Badger, "opt"), field[badger.Options](d.Badger, "vlog", "opt")} {
		o.MemTableSize = size
		*field[int64](o, "maxBatchSize") = 15 * size / 100
		*field[int64](o, "maxBatchCount") = 15 * size / 100 / int64(skl.MaxNodeSize)
	}
}
