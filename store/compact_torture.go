//go:build torture

package store

import "fmt"

// Compact makes Badger compact all tables into one level. It exists only in builds for the
// torture suite.
func (s *Store) Compact() error {
	db, release, err := s.engine.Hold()
	if err != nil {
		return err
	}
	defer release()
	if err := db.Guard.Flatten(); err != nil {
		return fmt.Errorf("store: compact: %w", err)
	}
	return nil
}
