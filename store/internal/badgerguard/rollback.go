package badgerguard

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4/pb"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// rollBackCompactions undoes the latest compactions of a closed database if their input tables
// still exist, and returns the number of restored tables. The compactionGuard keeps the inputs
// until it has counted the outputs, so such a compaction may have lost a table.
//
// Undoing a complete compaction only wastes its work: tables with newer versions stay above the
// restored tables.
func rollBackCompactions(dir string) (restored int, err error) {
	back, err := planRollback(dir)
	if err != nil || back == nil {
		return 0, err
	}
	for _, change := range back.set.Changes {
		if change.Op != pb.ManifestChange_CREATE {
			continue
		}
		if err := verifyTable(tablePath(dir, change.Id)); err != nil {
			return 0, err
		}
		restored++
	}
	if err := appendManifest(dir, back.end, back.set); err != nil {
		return 0, fmt.Errorf("store: roll back a compaction: %w", err)
	}
	return restored, nil
}

// rollback is a change set that undoes compactions, and the manifest offset to write it at.
type rollback struct {
	set *pb.ManifestChangeSet
	end int64
}

// planRollback returns the rollback of the latest compactions whose inputs all exist. It returns
// nil if there is no such compaction.
func planRollback(dir string) (*rollback, error) {
	m, err := readManifest(dir)
	if err != nil || m.corrupt {
		return nil, err
	}
	files, err := listTables(dir)
	if err != nil {
		return nil, err
	}
	live, _ := m.live()
	best := live
	for i := len(m.sets) - 1; i >= 0; i-- {
		if !isCompaction(m.sets[i]) {
			continue
		}
		if !files.haveInputs(m.sets[i]) {
			break
		}
		best = m.without(i)
	}
	set := difference(live, best)
	if len(set.Changes) == 0 {
		return nil, nil
	}
	return &rollback{set: set, end: m.end}, nil
}

// without returns the tables that would exist without the compactions in m.sets[i:].
func (m *manifest) without(i int) tables {
	t := tables{}
	for at, set := range m.sets {
		if at < i || !isCompaction(set) {
			t.apply(set)
		}
	}
	return t
}

// isCompaction distinguishes a compaction from a flush, which deletes no table.
func isCompaction(set *pb.ManifestChangeSet) bool {
	return slices.ContainsFunc(set.Changes, isDelete)
}

func isDelete(change *pb.ManifestChange) bool { return change.Op == pb.ManifestChange_DELETE }

// difference returns the changes that lead from one set of tables to another.
func difference(from, to tables) *pb.ManifestChangeSet {
	set := &pb.ManifestChangeSet{}
	for _, number := range slices.Sorted(maps.Keys(from)) {
		if to[number] == nil {
			set.Changes = append(set.Changes, &pb.ManifestChange{Id: number, Op: pb.ManifestChange_DELETE})
		}
	}
	for _, number := range slices.Sorted(maps.Keys(to)) {
		if from[number] == nil {
			set.Changes = append(set.Changes, to[number])
		}
	}
	return set
}

// tableFiles maps the number of each table file to whether the file has content. Badger truncates
// a file before it removes it.
type tableFiles map[uint64]bool

func listTables(dir string) (tableFiles, error) {
	paths, err := dirglob.Glob(dir, "*.sst")
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	files := tableFiles{}
	for _, path := range paths {
		number, ok := tableNumber(path)
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("store: %w", err)
		}
		if ok {
			files[number] = info.Size() > 0
		}
	}
	return files, nil
}

// tableNumber parses the name of a table file.
func tableNumber(path string) (number uint64, ok bool) {
	number, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(path), ".sst"), 10, 64)
	return number, err == nil
}

// haveInputs reports whether all tables that set deletes still have their files.
func (f tableFiles) haveInputs(set *pb.ManifestChangeSet) bool {
	return !slices.ContainsFunc(set.Changes, func(change *pb.ManifestChange) bool {
		return isDelete(change) && !f[change.Id]
	})
}
