package fault

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
)

// Disks are the simulated disks of the initial members.
type Disks struct {
	All    []*powerfs.Disk // by member number
	Lost   powerfs.Loss    // sum over all power cuts
	mounts []string
}

// MountDisks mounts one disk per member and sets the data directories in c. The disks are unmounted
// when the run shuts down. If machines are given, the disks have their sizes.
func MountDisks(run *harness.Run, c *procs.Config, o powerfs.Options, machines ...harness.Machine) (*Disks, error) {
	c.FlushOften = true
	ds := &Disks{}
	run.SaveOnFailure("disks", ds.save)
	for i := range c.Members {
		if i < len(machines) {
			o.Capacity = machines[i].DiskBytes
		}
		d, dir := powerfs.New(o), filepath.Join(c.Dir, fmt.Sprintf("disk%d", i))
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, err
		}
		if err := d.Mount(dir); err != nil {
			return nil, err
		}
		run.Defer(func() { _ = d.Unmount() })
		if err := makeDataDir(dir); err != nil {
			return nil, err
		}
		ds.All, ds.mounts, c.DataDirs = append(ds.All, d), append(ds.mounts, dir), append(c.DataDirs, filepath.Join(dir, "data"))
	}
	return ds, nil
}

// makeDataDir creates the data directory on a new disk and makes it durable, because etcd does not
// sync the parent of its data directory.
func makeDataDir(disk string) error {
	if err := os.MkdirAll(filepath.Join(disk, "data"), 0o700); err != nil {
		return err
	}
	f, err := os.Open(disk)
	if err != nil {
		return fmt.Errorf("sync %s: %w", disk, err)
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("sync %s: %w", disk, err)
	}
	return nil
}

// Of returns the disk of m, or nil if m joined later and has none.
func (ds *Disks) Of(m *procs.Member) *powerfs.Disk {
	if m.ID < len(ds.All) {
		return ds.All[m.ID]
	}
	return nil
}

// CutPower drops the unsynced data of disk i and mounts it again. The member must be down.
func (ds *Disks) CutPower(i int) (powerfs.Loss, error) {
	l, err := ds.All[i].Cut()
	if err != nil {
		return l, err
	}
	ds.Lost.Pages, ds.Lost.Entries = ds.Lost.Pages+l.Pages, ds.Lost.Entries+l.Entries
	return l, ds.All[i].Mount(ds.mounts[i])
}

// save copies the contents of the unmounted disks to their mount points.
func (ds *Disks) save() error {
	var errs []error
	for i, d := range ds.All {
		errs = append(errs, d.Save(ds.mounts[i]))
	}
	return errors.Join(errs...)
}
