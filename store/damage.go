package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// ErrDamaged means that a store exists but cannot be opened or read. The caller should quarantine
// it and rebuild the replica from its log, a snapshot or its peers. It must not start empty.
var ErrDamaged = badgerguard.ErrDamaged

// damagedFile stands in the directory of a store that must not be used again,
// and says why.
const damagedFile = "DAMAGED"

// MarkCorrupt makes every later Open of the store in dir fail with ErrDamaged, but for one with Options.Rebuild.
func MarkCorrupt(dir, reason string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	// Not durable.WriteFile: on a full disk an empty file must remain, which is mark enough.
	path := filepath.Join(dir, damagedFile)
	if err := os.WriteFile(path, []byte(reason+"\n"), 0o600); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	return errors.Join(durable.Sync(path), durable.Sync(dir))
}

// ClearCorrupt undoes Condemn, when the store has been rebuilt.
func (s *Store) ClearCorrupt() error {
	if err := os.Remove(filepath.Join(s.opt.Dir, damagedFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store: %w", err)
	}
	return durable.Sync(s.opt.Dir)
}

// checkCorruptMark returns ErrDamaged if the store in dir must not be used.
func checkCorruptMark(dir string) error {
	reason, err := os.ReadFile(filepath.Join(dir, damagedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("store: %w", err)
	}
	return fmt.Errorf("store: %s: %.300s: %w", filepath.Join(dir, damagedFile), reason, ErrDamaged)
}

// failIfDamaged looks at why a read failed and returns that. If the store is damaged, it takes no
// more commands and is not opened again: reads must not go on beside it, and
// only another replica can tell what was there.
func (s *Store) failIfDamaged(err error) error {
	if !errors.Is(err, ErrDamaged) && !errors.Is(err, wire.ErrMalformed) {
		return err
	}
	if s.engine.Fail(err) {
		s.markCorrupt(err)
	}
	return err
}

func (s *Store) markCorrupt(reason error) {
	s.opt.Logger.Error().Err(reason).Msg("the store is damaged; it is not used again, and rebuilt at the next start")
	if err := MarkCorrupt(s.opt.Dir, reason.Error()); err != nil {
		s.opt.Logger.Error().Err(err).Msg("that the store is damaged cannot be written down")
	}
}

// Quarantine moves a damaged store out of the way, to dir.damaged, and leaves
// one in its place that can only be opened with Options.Rebuild. What an
// earlier rebuild has left unfinished goes; what was damaged last is kept.
func Quarantine(dir string) error {
	reason, err := os.ReadFile(filepath.Join(dir, damagedFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store: %w", err)
	}
	if string(reason) == unfinished+"\n" {
		err = os.RemoveAll(dir)
	} else if err = os.RemoveAll(dir + ".damaged"); err == nil {
		err = os.Rename(dir, dir+".damaged")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store: %w", err)
	}
	if err := MarkCorrupt(dir, unfinished); err != nil {
		return err
	}
	return durable.Sync(filepath.Dir(dir))
}

const unfinished = "it is being rebuilt, which has not been finished"

// runMonitor polls the database until it fails or the store is closed.
func (s *Store) runMonitor() {
	ticker := time.NewTicker(badgerguard.PollInterval)
	defer ticker.Stop()
	for s.pollDatabase() {
		select {
		case <-ticker.C:
		case <-s.engine.DB().Guard.Failed():
		case <-s.closing:
			return
		}
	}
}

// pollDatabase runs the periodic checks of the database. If they fail, it stops the store.
func (s *Store) pollDatabase() (ok bool) {
	v, err := s.currentView()
	if err != nil {
		return false // the store is closed
	}
	defer v.Release()
	err = v.DB().Guard.Poll()
	if errors.Is(err, ErrDamaged) {
		_ = s.failIfDamaged(err) // reported through Failed
	} else if err != nil && s.engine.Fail(err) {
		s.opt.Logger.Error().Err(err).Msg("the database has failed; the store takes no more changes")
	}
	return err == nil
}
