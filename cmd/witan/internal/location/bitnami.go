package location

import (
	"fmt"
	"path/filepath"
)

const (
	bitnamiRoot = "/bitnami"
	bitnamiDir  = "/bitnami/etcd/data"
	bitnamiPage = "docs/containers.md#move-from-bitnamis-image"
)

// considerBitnami changes c.Dir to the data directory of Bitnami's image, if a volume is mounted for it.
//
// That directory is the last resort, and not one of usualDirs. No release up to 0.9.0 chooses it, so it must never
// replace a member's data elsewhere, or affect a gateway, which needs no volume.
func (c *Choice) considerBitnami(s Settings, m Machine) error {
	volume := m.mountOf(bitnamiDir)
	isMounted := m.Container && volume.Storage == Volume && within(volume.Path, bitnamiRoot)
	if !isMounted || s.Dir != "" || s.Gateway {
		return nil
	}
	elsewhere := m.Disk.Inspect(m.abs(c.Dir))
	found := m.Disk.Inspect(bitnamiDir)
	hasOtherVolume := m.mountOf(c.Dir).Storage == Volume
	switch {
	case hasOtherVolume && s.ownerOf(found) == anotherMember, m.Disk.Same(m.abs(c.Dir), bitnamiDir):
		return nil
	case elsewhere.HasData && found.HasData: // the copy on Bitnami's volume would take over as soon as the other is gone
		return fmt.Errorf("two directories hold a member's data: %s and %s. Each may have keys that the other lacks, and neither was changed. "+
			"Move one of them aside, or choose with --data-dir %[1]s or --data-dir %[2]s (%s)", m.quote(c.Dir), bitnamiDir, bitnamiPage)
	case elsewhere.inUse(), elsewhere.Unreadable:
		return nil
	case found.HasData:
		c.Dir = bitnamiDir
		return nil
	case hasOtherVolume, volume.ReadOnly:
		return nil
	}
	if obstacle := m.obstacleOn(volume.Path, s); obstacle != "" {
		return fmt.Errorf("%w: the volume at %s is not used, because %s (%s)", ErrUnusedVolume, volume.Path, obstacle, bitnamiPage)
	}
	c.Dir = bitnamiDir
	return nil
}

// obstacleOn says why a member must not start empty on Bitnami's volume, and names the cure. It returns "" if it may.
func (m Machine) obstacleOn(volume string, s Settings) string {
	for _, dir := range append(s.placesOn(volume), filepath.Dir(bitnamiDir), bitnamiDir) {
		switch found := m.Disk.Inspect(dir); {
		case found.HasData:
			return fmt.Sprintf("a member's data is in %s, which is not the default directory. To use that data, pass --data-dir %[1]s", m.quote(dir))
		case found.HasEtcdData:
			return fmt.Sprintf("%s holds data of etcd, which witan cannot read. Save a snapshot with etcd, and restore it into a new volume", m.quote(dir))
		case found.Unreadable:
			return fmt.Sprintf("this user cannot read %s. If it holds data of etcd, restore a snapshot into a new volume. "+
				"Otherwise, make this user its owner with chown -R", m.quote(dir))
		}
	}
	return ""
}
