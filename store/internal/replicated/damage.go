package replicated

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// ErrDamaged means that a store exists but cannot be opened or read. The caller should quarantine
// it and rebuild the replica from its log, a snapshot or its peers. It must not start empty.
var ErrDamaged = badgerguard.ErrDamaged

// damagedFile marks the directory of a store that must not be used again. It holds the reason.
const damagedFile = "DAMAGED"

// MarkCorrupt makes every later Open of the store in dir fail with ErrDamaged, unless
// Options.Rebuild is set.
func MarkCorrupt(dir, reason string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	if isRebuilding(dir) {
		return nil // that mark must stay, or Quarantine would take the rebuild for an original
	}
	// durable.WriteFile would leave no file on a full disk. Even an empty file works as a mark.
	path := filepath.Join(dir, damagedFile)
	if err := os.WriteFile(path, []byte(reason+"\n"), 0o600); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	return errors.Join(durable.Sync(path), durable.Sync(dir))
}

// ClearCorrupt undoes MarkCorrupt after the store has been rebuilt.
func (s *Store[H]) ClearCorrupt() error {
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

// Fail stops the store from accepting commands, marks it as corrupt if err indicates damage, and
// returns err.
func (s *Store[H]) Fail(err error) error {
	s.Engine.Fail(s.FailIfDamaged(err))
	return err
}

// FailIfDamaged returns err, the result of a read. If err indicates damage, it also stops the
// store and marks it as corrupt, because only another replica still has the lost data.
func (s *Store[H]) FailIfDamaged(err error) error {
	if !errors.Is(err, ErrDamaged) && !errors.Is(err, wire.ErrMalformed) {
		return err
	}
	if s.Engine.Fail(err) {
		s.markCorrupt(err)
	}
	return err
}

// markCorrupt logs the damage and marks the directory.
func (s *Store[H]) markCorrupt(reason error) {
	s.opt.Logger.Error().Err(reason).Msg("the store is damaged; it is not used again, and rebuilt at the next start")
	if err := MarkCorrupt(s.opt.Dir, reason.Error()); err != nil {
		s.opt.Logger.Error().Err(err).Msg("cannot mark the store as damaged")
	}
}

// Quarantine renames the closed store in dir to dir.damaged, and leaves a directory that can be
// opened only with Options.Rebuild. An older dir.damaged becomes dir.N.damaged: it may hold the only
// copy of some keys. If dir holds an unfinished rebuild, it is deleted instead.
func Quarantine(dir string) (err error) {
	if isRebuilding(dir) {
		err = os.RemoveAll(dir)
	} else if err = keepQuarantined(dir); err == nil {
		err = os.Rename(dir, dir+".damaged")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store: %w", err)
	}
	if err := MarkCorrupt(dir, rebuildingReason); err != nil {
		return err
	}
	return durable.Sync(filepath.Dir(dir))
}

// keepQuarantined frees the name dir.damaged, by moving that directory to the first unused number.
func keepQuarantined(dir string) error {
	for n := 1; ; n++ {
		name := fmt.Sprintf("%s.%d.damaged", dir, n)
		if _, err := os.Lstat(name); err == nil {
			continue
		}
		if err := os.Rename(dir+".damaged", name); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
}

// isRebuilding reports whether dir has the mark that Quarantine leaves.
func isRebuilding(dir string) bool {
	reason, err := os.ReadFile(filepath.Join(dir, damagedFile))
	return err == nil && string(reason) == rebuildingReason+"\n"
}

// rebuildingReason is the reason that Quarantine writes. It is compared with files on disk, so the
// text must not change.
const rebuildingReason = "it is being rebuilt, which has not been finished"

// runMonitor polls the database until it fails or the store is closed. It also tells the
// compactor of writes, so that an idle store has only this one frequent timer.
func (s *Store[H]) runMonitor() {
	var last int64
	for s.Poll() {
		if written := s.Engine.DB().Written() / wakeBytes; written != last || s.Engine.Busy() {
			last = written
			select {
			case s.changed <- struct{}{}:
			default:
			}
		}
		select {
		case <-beat.Next(badgerguard.PollInterval):
		case <-s.Engine.DB().Guard.Failed():
		case <-s.closing:
			return
		}
	}
}

// Poll runs the periodic checks of the database. If they fail, it stops the store.
func (s *Store[H]) Poll() (ok bool) {
	db, release, err := s.Engine.Hold()
	if err != nil {
		return false // the store is closed
	}
	defer release()
	err = db.Guard.Poll()
	if errors.Is(err, ErrDamaged) {
		_ = s.FailIfDamaged(err) // reported through Failed
	} else if err != nil && s.Engine.Fail(err) {
		s.opt.Logger.Error().Err(err).Msg("the database has failed; the store takes no more changes")
	}
	return err == nil
}
