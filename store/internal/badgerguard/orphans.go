package badgerguard

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// cleanOrphans removes or truncates the log files that a crash has left without content.
func cleanOrphans(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var valueLogs []string
	for _, e := range entries {
		path, ext := filepath.Join(dir, e.Name()), filepath.Ext(e.Name())
		if ext != ".mem" && ext != ".vlog" {
			continue
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		switch {
		case info.Size() == 0:
			// The file was created but never written. Badger would fail to open it.
			if err := os.Remove(path); err != nil {
				return err
			}
		case ext == ".vlog":
			valueLogs = append(valueLogs, path)
		}
	}
	// Badger truncates the newest value log itself.
	slices.Sort(valueLogs)
	for _, path := range valueLogs[:max(len(valueLogs), 1)-1] {
		if err := truncateEmptyValueLog(path); err != nil {
			return err
		}
	}
	return nil
}

// truncateEmptyValueLog truncates a value log without values to its header, so that Badger
// removes it. Badger does this for the newest log but does not sync. After a power cut the file
// has its full size again and would be kept forever.
func truncateEmptyValueLog(path string) (err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	in := bufio.NewReaderSize(f, 1<<16)
	if _, err := in.Discard(logHeader); err != nil {
		if errors.Is(err, io.EOF) {
			return nil // no complete header: leave the file to Badger
		}
		return err
	}
	for {
		b, err := in.Peek(1 << 16)
		if slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) {
			return nil
		}
		if errors.Is(err, io.EOF) {
			return f.Truncate(logHeader)
		}
		if err != nil {
			return err
		}
		if _, err := in.Discard(len(b)); err != nil {
			return err
		}
	}
}
