package main

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/internal/durable"
)

const (
	// durable.TempSuffix is added to the name of a backup until it is complete and on the disk.
	// checkSpaceEvery is after how many bytes to look whether the disk has room left.
	checkSpaceEvery = 16 << 20
)

// backupDir is the backupTarget of --backup-dir.
type backupDir struct {
	dir        string
	checkSpace func(dir string) error
}

func (d backupDir) Path(name string) string { return filepath.Join(d.dir, name) }

func (d backupDir) Remove(_ context.Context, name string) error { return os.Remove(d.Path(name)) }

func (d backupDir) List(_ context.Context, prefix string) (names []string, err error) {
	entries, err := os.ReadDir(d.dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // Save makes it
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func (d backupDir) RemoveUnfinished(ctx context.Context, prefix string) error {
	names, err := d.List(ctx, prefix)
	for _, name := range names {
		if strings.HasSuffix(name, backupSuffix+durable.TempSuffix) {
			err = errors.Join(err, d.Remove(ctx, name))
		}
	}
	return err
}

func (d backupDir) Save(_ context.Context, name string, write func(io.Writer) error) error {
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return err
	}
	if err := d.checkSpace(d.dir); err != nil {
		return err
	}
	path := d.Path(name)
	f, err := durable.Create(path)
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(&careful{w: f, check: func() error { return d.checkSpace(d.dir) }}); err != nil {
		return err
	}
	return f.Commit(path)
}

// careful stops writing before the disk is full.
type careful struct {
	w     io.Writer
	check func() error
	since int // bytes written since the last look
}

func (c *careful) Write(p []byte) (int, error) {
	if c.since += len(p); c.since >= checkSpaceEvery {
		c.since = 0
		if err := c.check(); err != nil {
			return 0, err
		}
	}
	return c.w.Write(p)
}
