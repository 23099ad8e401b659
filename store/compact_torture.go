//go:build torture

package store

import "fmt"

// Compact makes Badger compact all tables into one level. It exists only in builds for the
// torture suite.
func (s *Store) Compact() error {
	v, err := s.currentView()
	if err != nil {
		return err
	}
	defer v.Release()
	if err := v.DB().Guard.Flatten(); err != nil {
		return fmt.Errorf("store: compact: %w", err)
	}
	return nil
}
