package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestDataDirectoryLost removes the data directory of a member, which must end at once, say why, and
// write nothing into what is made in its place.
func TestDataDirectoryLost(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(dir string) error{
		"removed":   os.RemoveAll,
		"made anew": func(dir string) error { return errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)) },
		"moved":     func(dir string) error { return errors.Join(os.Rename(dir, dir+".moved"), os.Mkdir(dir, 0o700)) },
		"emptied": func(dir string) error {
			files, err := filepath.Glob(filepath.Join(dir, "*"))
			for _, path := range files {
				err = errors.Join(err, os.RemoveAll(path))
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "data")
			p := startProcess(t, dir)
			if code, body := put(t, p.url, "/k", "v"); code/100 != 2 {
				t.Fatalf("PUT: %d %s", code, body)
			}
			if err := lose(dir); err != nil {
				t.Fatal(err)
			}
			select {
			case <-p.done:
			case <-time.After(testTimeout):
				t.Fatal("the member goes on")
			}
			if code := p.cmd.ProcessState.ExitCode(); code != exitFailed {
				t.Errorf("it ended with status %d", code)
			}
			if !strings.Contains(p.logged(), "the data directory is lost") {
				t.Error("it does not say why")
			}
			if files, _ := os.ReadDir(dir); len(files) > 0 {
				t.Errorf("%v is in the new directory", files)
			}
		})
	}
}

// TestDataDirectoryLostAtTheEnd: a member that is told to stop when its data directory has just gone stops.
func TestDataDirectoryLostAtTheEnd(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	p := startProcess(t, dir)
	if code, body := put(t, p.url, "/k", "v"); code/100 != 2 {
		t.Fatalf("PUT: %d %s", code, body)
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have ended by itself
	select {
	case <-p.done:
	case <-time.After(testTimeout):
		t.Fatal("the member goes on")
	}
	if p.cmd.ProcessState.Success() {
		t.Error("it ended as if nothing had happened")
	}
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("%v is in the new directory", files)
	}
}
