package fault

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
)

const (
	// smallDiskSize is large enough for a member, and small enough to fill quickly.
	smallDiskSize = 1 << 30
	// maxRemainder bounds the space that fallocate may leave. Writing more would compete for the
	// reserve that the member releases.
	maxRemainder = 1 << 20
)

// DiskFiller uses up the free space of one member's disk.
type DiskFiller interface {
	// Fill takes all free space at once, or else takes it step by step until enough returns true.
	Fill(ctx context.Context, atOnce bool, enough func() bool) error
	// Free releases the space.
	Free() error
}

// SmallDisk returns the options for a simulated disk that is meant to be filled.
func SmallDisk() powerfs.Options {
	return powerfs.Options{Entries: powerfs.Journaled, Capacity: smallDiskSize}
}

// MountFillableDisks mounts one small disk per member and sets the data directories in c. kind is
// "powerfs", "tmpfs" or "ext4".
func MountFillableDisks(run *harness.Run, c *procs.Config, kind string) ([]DiskFiller, error) {
	var out []DiskFiller
	if kind == "powerfs" {
		disks, err := MountDisks(run, c, SmallDisk())
		if err != nil {
			return nil, err
		}
		for _, d := range disks.All {
			out = append(out, powerfsFiller{d})
		}
		return out, nil
	}
	for range c.Members {
		dir, err := MountNextDisk(run, c, kind, smallDiskSize)
		if err != nil {
			return nil, errors.Join(err, errors.New("--where powerfs needs fewer privileges"))
		}
		out = append(out, fileFiller{dir})
	}
	return out, nil
}

// MountNextDisk mounts a "tmpfs" or "ext4" of size bytes for the first member that has no data directory
// in c yet, and returns its path.
func MountNextDisk(run *harness.Run, c *procs.Config, kind string, size int64) (string, error) {
	dir := filepath.Join(c.Dir, fmt.Sprintf("disk%d", len(c.DataDirs)))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	unmount, err := mountSmall(kind, dir, size)
	if err != nil {
		return "", err
	}
	run.Defer(unmount)
	c.DataDirs = append(c.DataDirs, filepath.Join(dir, "data"))
	return dir, nil
}

func fillStepwise(ctx context.Context, leave func(free int64) error, enough func() bool) error {
	for free := int64(smallDiskSize / 4); free > 0; free -= smallDiskSize / 64 {
		if err := leave(free); err != nil {
			return err
		}
		if err := harness.Sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
		if enough() {
			return nil
		}
	}
	return errors.New("the disk filled up, but writes were never refused")
}

// powerfsFiller fills a simulated disk.
type powerfsFiller struct{ disk *powerfs.Disk }

func (pf powerfsFiller) Fill(ctx context.Context, atOnce bool, enough func() bool) error {
	if atOnce {
		pf.disk.Occupy(0)
		return nil
	}
	return fillStepwise(ctx, func(free int64) error { pf.disk.Occupy(free); return nil }, enough)
}

func (pf powerfsFiller) Free() error {
	pf.disk.Occupy(-1)
	return nil
}

// fileFiller fills a real file system with one large file.
type fileFiller struct{ dir string }

func (ff fileFiller) Fill(ctx context.Context, atOnce bool, enough func() bool) error {
	if !atOnce {
		return fillStepwise(ctx, ff.leave, enough)
	}
	if err := ff.leave(0); err != nil {
		return err
	}
	return ff.fillRemainder()
}

func (ff fileFiller) Free() error {
	if err := os.Remove(ff.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("empty the disk: %w", err)
	}
	return nil
}

func (ff fileFiller) path() string { return filepath.Join(ff.dir, "others") }

// leave grows the file until only free bytes are left.
func (ff fileFiller) leave(free int64) error {
	f, err := os.OpenFile(ff.path(), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("fill the disk: %w", err)
	}
	defer f.Close()
	var st unix.Statfs_t
	var own unix.Stat_t
	if err := errors.Join(unix.Fstatfs(int(f.Fd()), &st), unix.Fstat(int(f.Fd()), &own)); err != nil {
		return fmt.Errorf("fill the disk: %w", err)
	}
	// The member writes meanwhile, so the end may not fit, and tmpfs undoes all of a call that fails.
	end := own.Size + int64(st.Bavail)*st.Bsize - free
	for at, step := own.Size, int64(smallDiskSize/16); at < end && step >= st.Bsize; {
		switch err := unix.Fallocate(int(f.Fd()), 0, at, min(step, end-at)); {
		case err == nil:
			at += step
		case errors.Is(err, unix.ENOSPC):
			step /= 2
		case !errors.Is(err, unix.EINTR):
			return fmt.Errorf("fill the disk: %w", err)
		}
	}
	return nil
}

// fillRemainder appends to the file until the disk is full.
func (ff fileFiller) fillRemainder() error {
	f, err := os.OpenFile(ff.path(), os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("fill the disk: %w", err)
	}
	defer f.Close()
	block := make([]byte, 4096)
	for range maxRemainder / len(block) {
		_, err := f.Write(block)
		if err == nil {
			err = f.Sync()
		}
		if errors.Is(err, unix.ENOSPC) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("fill the disk: %w", err)
		}
	}
	return nil
}

// mountSmall mounts a small real file system and returns the function that unmounts it.
func mountSmall(kind, dir string, size int64) (func(), error) {
	switch kind {
	case "tmpfs":
		if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", size)); err != nil {
			return nil, fmt.Errorf("mount: %w", err)
		}
	case "ext4":
		image := dir + ".img"
		if err := os.WriteFile(image, nil, 0o600); err != nil {
			return nil, fmt.Errorf("mount: %w", err)
		}
		if err := os.Truncate(image, size); err != nil {
			return nil, fmt.Errorf("mount: %w", err)
		}
		for _, args := range [][]string{{"mkfs.ext4", "-q", "-F", "-m", "0", image}, {"mount", "-o", "loop", image, dir}} {
			if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
				return nil, fmt.Errorf("%s: %w: %s", args[0], err, out)
			}
		}
	default:
		return nil, fmt.Errorf("--where is %q, not powerfs, tmpfs or ext4", kind)
	}
	return func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }, nil
}
