package procs

import (
	"fmt"
	"os"
)

// Wipe removes what the member has stored, as a lost disk does.
func (m *Member) Wipe() error {
	if m.Running() {
		return fmt.Errorf("procs: %s is running and cannot lose its disk", m.Name)
	}
	if err := os.RemoveAll(m.DataDir); err != nil {
		return fmt.Errorf("procs: wipe %s: %w", m.Name, err)
	}
	return nil
}

// Save copies the data directory of a member that does not run to another place.
func (m *Member) Save(to string) error { return copyTree(m, m.DataDir, to) }

// Restore puts a copy of the data directory in the place of what is there.
func (m *Member) Restore(from string) error {
	if err := m.Wipe(); err != nil {
		return err
	}
	return copyTree(m, from, m.DataDir)
}

func copyTree(m *Member, from, to string) error {
	if m.Running() {
		return fmt.Errorf("procs: %s is running: a copy of its data would be torn", m.Name)
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return fmt.Errorf("procs: copy the data of %s: %w", m.Name, err)
	}
	return nil
}
