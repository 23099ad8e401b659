package replicated

import (
	"errors"
	"fmt"
)

// Inspect is the alternative to Open for offline verification. It opens the database without
// compactions or goroutines, verifies its checksums, calls read, and closes it again. A directory
// without a store is ErrDamaged.
func (s *Store[H]) Inspect(read func() error) (err error) {
	lock, err := openLock(s.opt.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	seq, err := s.findDatabase()
	if errors.Is(err, errNoDatabase) {
		return fmt.Errorf("store: %s holds no store: %w", s.opt.Dir, ErrDamaged)
	}
	if err != nil {
		return err
	}
	options := s.opt.dbOptions()
	options.Inspect, options.QuickOpen = true, false
	db, c, err := s.openDatabase(databaseDir(s.opt.Dir, seq), options)
	if err != nil {
		return err
	}
	s.use(db, c)
	defer func() { err = errors.Join(err, s.Engine.Close()) }()
	if err := db.Guard.VerifyChecksums(); err != nil {
		return err
	}
	return read()
}
