package procs

import (
	"fmt"
	"os"
)

// Wipe deletes the data directory of a stopped member, to simulate a lost disk.
func (m *Member) Wipe() error {
	if m.Running() {
		return fmt.Errorf("procs: %s is running and cannot lose its disk", m.Name)
	}
	if err := os.RemoveAll(m.DataDir); err != nil {
		return fmt.Errorf("procs: wipe %s: %w", m.Name, err)
	}
	return nil
}

// Save copies the data directory of a stopped member.
func (m *Member) Save(to string) error { return copyTree(m, m.DataDir, to) }

// Restore replaces the data directory with a copy made by Save.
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
