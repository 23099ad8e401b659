package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// A member whose data directory disappears must exit at once, log the reason, and write nothing
// into a new directory at the same path.
func TestDataDirectoryLost(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(dir string) error{
		"removed":   removeLive,
		"made anew": func(dir string) error { return errors.Join(removeLive(dir), os.Mkdir(dir, 0o700)) },
		"moved":     func(dir string) error { return errors.Join(os.Rename(dir, dir+".moved"), os.Mkdir(dir, 0o700)) },
		"emptied":   emptyLive,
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
			p.AwaitExit(t)
			if code := p.Cmd.ProcessState.ExitCode(); code != exitFailed {
				t.Errorf("it ended with status %d", code)
			}
			if !strings.Contains(p.Log(), "the data directory is lost") {
				t.Error("it does not say why")
			}
			if files, _ := os.ReadDir(dir); len(files) > 0 {
				t.Errorf("%v is in the new directory", files)
			}
		})
	}
}

// SIGTERM right after the loss of the data directory must still stop the member.
func TestDataDirectoryLostAtTheEnd(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	p := startProcess(t, dir)
	if code, body := put(t, p.url, "/k", "v"); code/100 != 2 {
		t.Fatalf("PUT: %d %s", code, body)
	}
	if err := errors.Join(removeLive(dir), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	_ = p.Signal(syscall.SIGTERM) // it may have ended by itself
	p.AwaitExit(t)
	if p.Cmd.ProcessState.Success() {
		t.Error("it ended as if nothing had happened")
	}
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("%v is in the new directory", files)
	}
}

// removeLock begins the loss of a directory. A member knows the loss by its lock file: while that
// exists, a write to a store whose files are gone is reported as a failure of the store.
func removeLock(dir string) { _ = os.Remove(filepath.Join(dir, "lock")) }

// removeLive removes the directory of a running member, which may add a file before it notices.
func removeLive(dir string) error {
	removeLock(dir)
	for {
		if err := os.RemoveAll(dir); !errors.Is(err, syscall.ENOTEMPTY) {
			return err
		}
	}
}

// emptyLive is like removeLive, and leaves dir itself.
func emptyLive(dir string) error {
	removeLock(dir)
	for {
		files, err := filepath.Glob(filepath.Join(dir, "*"))
		for _, path := range files {
			err = errors.Join(err, removeLive(path))
		}
		if err != nil || len(files) == 0 {
			return err
		}
	}
}
