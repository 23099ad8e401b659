package replicated

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/storefiles"
)

// The directory of a store holds numbered databases, db-1, db-2 and so on, because Restore fills
// a new one while the old one is in use. The file CURRENT names the valid database. Any other
// database that Open finds was left by a crash.
const (
	currentFile = storefiles.Current
	lockName    = "LOCK"
)

// errNoDatabase means that the directory has never held a complete database.
var errNoDatabase = errors.New("store: no database")

// openLock creates the directory of a store and locks it until the returned file is closed. It
// also writes to the file, so that a full or read-only file system is detected here and is not
// mistaken for damage later.
func openLock(dir string) (_ *durable.LockedFile, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	f, err := durable.Lock(filepath.Join(dir, lockName))
	if err != nil {
		return nil, fmt.Errorf("store: %s: %w", dir, err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	if _, err := f.WriteAt(fmt.Appendf(nil, "%d\n", os.Getpid()), 0); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	if err := f.Sync(); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	return f, nil
}

// findDatabase returns the number of the database that CURRENT names.
func (s *Store[H]) findDatabase() (seq uint64, err error) {
	seq, err = readCurrent(s.opt.Dir)
	if errors.Is(err, os.ErrNotExist) {
		return 0, s.checkNew()
	}
	return seq, err
}

func readCurrent(dir string) (seq uint64, err error) {
	path := filepath.Join(dir, currentFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("store: %w", err)
	}
	name := strings.TrimSuffix(string(b), "\n")
	seq, ok := parseDatabaseName(name)
	if !ok {
		return 0, fmt.Errorf("store: %s names %q: %w", path, name, ErrDamaged)
	}
	return seq, nil
}

// checkNew examines a directory without CURRENT. If it holds at most unused databases, left by a
// crash during creation, checkNew removes them and returns errNoDatabase. Otherwise CURRENT was
// lost, which is ErrDamaged.
func (s *Store[H]) checkNew() error {
	seqs, err := listDatabases(s.opt.Dir)
	if err != nil {
		return err
	}
	for _, seq := range seqs {
		dir := databaseDir(s.opt.Dir, seq)
		unused, err := s.unused(dir)
		if err != nil {
			return err
		}
		if !unused {
			return fmt.Errorf("store: %s is there but %s is not: %w", dir, currentFile, ErrDamaged)
		}
		if err := os.RemoveAll(dir); err != nil {
			return fmt.Errorf("store: %w", err)
		}
	}
	return errNoDatabase
}

// unused reports whether the database in dir has never held data.
func (s *Store[H]) unused(dir string) (bool, error) {
	record, err := mvcc.PeekCheckpoint(dir, s.opt.dbOptions())
	if errors.Is(err, io.EOF) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	c, err := s.machine.decode(record)
	if err != nil {
		return false, fmt.Errorf("store: %s: %w: %w", dir, err, ErrDamaged)
	}
	h := c.Head.base()
	return h.RaftIndex == 0 && h.Lineage == "", nil
}

func parseDatabaseName(name string) (seq uint64, ok bool) {
	digits, found := strings.CutPrefix(name, "db-")
	if !found {
		return 0, false
	}
	seq, err := strconv.ParseUint(digits, 10, 64)
	return seq, err == nil && seq > 0
}

func listDatabases(dir string) ([]uint64, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	var seqs []uint64
	for _, e := range entries {
		if seq, ok := parseDatabaseName(e.Name()); ok {
			seqs = append(seqs, seq)
		}
	}
	return seqs, nil
}

// removeOthers deletes all databases except keep.
func removeOthers(dir string, keep uint64) error {
	seqs, err := listDatabases(dir)
	if err != nil {
		return err
	}
	for _, seq := range seqs {
		if seq == keep {
			continue
		}
		if err := os.RemoveAll(databaseDir(dir, seq)); err != nil {
			return fmt.Errorf("store: %w", err)
		}
	}
	return nil
}

// RemoveUnfinished deletes the database that Restore was filling when the store in dir was last open. It
// leaves a directory alone whose CURRENT names no database: Open reports that.
func RemoveUnfinished(dir string) error {
	if seq, err := readCurrent(dir); err == nil {
		if _, err := os.Stat(databaseDir(dir, seq)); err == nil {
			return os.RemoveAll(databaseDir(dir, seq+1))
		}
	}
	return nil
}

// writeCurrent atomically and durably points CURRENT to database seq.
func writeCurrent(dir string, seq uint64) error {
	if err := durable.WriteFile(filepath.Join(dir, currentFile), fmt.Appendf(nil, "db-%d\n", seq)); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	return nil
}

// databaseDir returns the directory of database seq.
func databaseDir(dir string, seq uint64) string {
	return filepath.Join(dir, fmt.Sprintf("db-%d", seq))
}
