package powerfs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// Entries determines when the creation, renaming or removal of a file becomes durable.
type Entries string

const (
	// Kept makes names durable at once. Only content can be lost.
	Kept Entries = "kept"
	// Ordered makes all names, and sizes set by truncate, durable with the next fsync of anything,
	// as ext4's journal does when all of them are in one transaction.
	Ordered Entries = "ordered"
	// Journaled makes all names durable with the next fsync of any file, but a size only with an
	// fsync of that file. This models a journal commit between the creation of a file and its first
	// truncate.
	Journaled Entries = "journaled"
	// Strict makes names durable only with an fsync of their directory, which is all that POSIX
	// promises. A single witan member is known to fail on it after about twenty cuts: Badger
	// (4.9.6, handleMemTableFlush) adds a flushed table to its MANIFEST and syncs that before the
	// directory is synced, so the MANIFEST can name a missing table. Badger has no hook between the
	// two. A member with peers detects the damage and rebuilds its store. On ext4, XFS and Btrfs,
	// the fsync of the table also makes its name durable.
	Strict Entries = "strict"
)

// Options configure a Disk.
type Options struct {
	Entries Entries
	// Lying ignores every fsync, like a disk with an undeclared volatile cache. A test that finds
	// no loss on such a disk is too weak.
	Lying bool
	// Silent reports failed fsyncs as successful. A run with fsync errors on such a disk must fail.
	Silent bool
	// Capacity is its size in bytes, 64 GiB if 0.
	Capacity int64
}

// Loss counts the data that a power cut dropped.
type Loss struct {
	Pages   int // written, but not successfully synced
	Entries int // names made, moved or removed and not synced
}

// Disk is a file system in memory that outlives its mounts. Its methods are safe for concurrent use.
type Disk struct {
	options Options

	mu      sync.Mutex
	root    *inode
	last    uint64          // inode number
	changed map[*inode]bool // directories with names that are not durable
	resized map[*inode]bool // files with sizes that are not durable, if Ordered
	cut     bool            // the power is off: every request fails
	syncs   int             // effective fsyncs
	server  *fuse.Server    // nil while not mounted
	dir     string          // where it is mounted

	faults Faults
	hits   Hits
	used   int64     // pages
	others int64     // pages taken by Occupy
	idle   time.Time // with Faults.Rate: when all queued requests are done
	hangs  time.Time // with Faults.Hang: until when
}

// New returns an empty disk.
func New(o Options) *Disk {
	o.Capacity = cmp.Or(o.Capacity, capacity)
	return &Disk{options: o, root: newInode(1, syscall.S_IFDIR|0o755), last: 1, changed: map[*inode]bool{}, resized: map[*inode]bool{}}
}

// Possible returns the reason why a Disk cannot be mounted on this machine, or nil.
func Possible() error {
	f, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("powerfs: FUSE is needed: %w", err)
	}
	if err := f.Close(); err != nil {
		return fmt.Errorf("powerfs: FUSE is needed: %w", err)
	}
	if os.Geteuid() != 0 {
		return errors.New("powerfs: only root may mount without fusermount")
	}
	return nil
}

// Mount makes the disk visible at a directory.
func (d *Disk) Mount(dir string) error {
	forever := time.Hour // all changes pass through the kernel, so its cache stays valid
	server, err := fs.Mount(dir, &node{disk: d, inode: d.root}, &fs.Options{
		EntryTimeout: &forever, AttrTimeout: &forever,
		MountOptions: fuse.MountOptions{FsName: "powerfs", Name: "powerfs", DirectMount: true, MaxWrite: 1 << 20, DisableXAttrs: true},
	})
	if err != nil {
		return fmt.Errorf("powerfs: mount: %w", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.server, d.dir = server, dir
	return nil
}

// Unmount unmounts the disk, lazily if it is busy. Unsynced data is kept.
func (d *Disk) Unmount() error { return d.unmount(0) }

func (d *Disk) unmount(flags int) error {
	d.mu.Lock()
	server, dir := d.server, d.dir
	d.server = nil
	d.mu.Unlock()
	if server == nil {
		return nil
	}
	if err := syscall.Unmount(dir, flags); err != nil {
		if err = syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			return fmt.Errorf("powerfs: unmount: %w", err)
		}
		return nil
	}
	server.Wait()
	return nil
}

// Cut simulates a power cut: it unmounts the disk and drops all unsynced data. Kill the processes
// that use the disk first, so that they cannot react to its errors. The disk can be mounted again.
func (d *Disk) Cut() (Loss, error) {
	d.mu.Lock()
	d.cut = true
	d.mu.Unlock()
	// Without MNT_FORCE, a copy of the mount in another namespace would keep the FUSE connection open.
	if err := d.unmount(syscall.MNT_FORCE); err != nil {
		return Loss{}, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	var l Loss
	d.root.lose(&l, map[*inode]bool{})
	clear(d.changed)
	clear(d.resized)
	d.used = d.root.pages(map[*inode]bool{})
	d.cut = false
	return l, nil
}

// Save writes what is on the disk, synced or not, to a directory of another file system. The disk
// must not be mounted.
func (d *Disk) Save(dir string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.root.save(dir)
}

// Syncs returns the number of fsyncs so far that made something durable.
func (d *Disk) Syncs() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.syncs
}

// syncLocked is one fsync of a file or directory.
func (d *Disk) syncLocked(n *inode) {
	if d.options.Lying {
		return
	}
	d.syncs++
	n.sync()
	if d.options.Entries == Journaled || d.options.Entries == Ordered {
		for file := range d.resized {
			file.syncSize()
		}
		clear(d.resized)
		for dir := range d.changed {
			dir.durableEntries = maps.Clone(dir.entries)
		}
		clear(d.changed)
		return
	}
	if d.changed[n] {
		n.durableEntries = maps.Clone(n.entries)
		delete(d.changed, n)
	}
}

// renamedLocked records that the names in a directory were changed.
func (d *Disk) renamedLocked(dir *inode) {
	dir.mtime = time.Now()
	if d.options.Entries == Kept {
		dir.durableEntries = maps.Clone(dir.entries)
		return
	}
	d.changed[dir] = true
}

// resizedLocked records that a file's size was set by other means than a write.
func (d *Disk) resizedLocked(n *inode) {
	if d.options.Entries == Ordered {
		d.resized[n] = true
	}
}
