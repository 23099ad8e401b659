// Package location chooses a member's data directory. The server and every command that creates such a directory call
// [Choose], so that what one of them writes is what the next start serves.
//
// Only settings, mounts and a member's data select a directory. Guesses about the purpose of a volume can stop a
// command, but never send it to another directory. Existing data is never moved.
package location

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/shell"
)

const (
	rulePage      = "docs/containers.md#where-the-data-is-stored"
	misplacedPage = "docs/troubleshooting.md#data-in-an-unexpected-directory"
)

// Member is what one release makes of a member's settings.
type Member struct {
	Dir      string
	Name     string
	PeerURLs []string
}

// Settings are the inputs of Choose that come from flags, variables and the configuration file.
type Settings struct {
	Member            // Dir is "" if the deployment's default applies
	Deployed string   // the default of the image or the systemd unit, or ""
	Values   []string // of the other settings; a volume that one of them refers to has another purpose
	Gateway  bool     // the process is to run as a gateway

	// Earlier has the same settings as releases up to 0.7.0 read them. Those rank the deployment's default above the
	// configuration file, and drop certain flags. All releases obey "--data-dir DIR" as the last flag.
	Earlier []Member
}

// Choice is the result of Choose.
type Choice struct {
	Dir       string
	Misplaced bool // Dir holds the member's data, but new data would go elsewhere
	Ephemeral bool // Dir disappears with the container

	// UnusedVolume is a volume that seems to be meant for the data, if Dir is ephemeral.
	UnusedVolume string
	Warnings     []string
}

// ErrUnusedVolume is part of the error of Choose if new data would miss the operator's volume.
var ErrUnusedVolume = errors.New("the data could be lost with this container")

// Choose returns the data directory. With an error, which names the cure, nothing may be stored in it.
func Choose(s Settings, m Machine) (Choice, error) {
	choice := Choice{Dir: s.Dir}
	if s.Dir == "" {
		choice.Dir = m.defaultDir(s)
	}
	if err := choice.followData(s, m); err != nil {
		return choice, err
	}
	if err := choice.considerBitnami(s, m); err != nil {
		return choice, err
	}
	storage := m.mountOf(choice.Dir).Storage
	isNew := !m.Disk.Inspect(m.abs(choice.Dir)).inUse()
	if parent := filepath.Dir(choice.Dir); isNew && s.Dir == "" && m.Disk.Inspect(m.abs(parent)).HasData {
		return choice, fmt.Errorf("the default data directory %s would be inside that of an existing member. To use that member's directory, pass --data-dir %s",
			m.quote(choice.Dir), m.quote(parent))
	}
	volume := m.dataVolume(s, choice.Dir)
	if isNew && s.Dir == "" && choice.Dir == s.Deployed && m.mayBeAnonymous(choice.Dir) && datafiles.IsUsualVolume(volume) {
		return choice, fmt.Errorf("%w: two volumes could hold it. To choose yours, pass --data-dir %s or --data-dir %s to every command (%s)",
			ErrUnusedVolume, m.quote(m.advisedDir(s, volume)), m.quote(choice.Dir), rulePage)
	}
	choice.Ephemeral = m.Container && storage != Volume
	deliberate := storage == Scratch && (filepath.IsAbs(s.Dir) || !datafiles.IsUsualVolume(volume)) && !choice.Misplaced
	if !choice.Ephemeral || deliberate || volume == "" {
		return choice, nil
	}
	choice.UnusedVolume = volume
	unused := fmt.Sprintf("the volume at %s is not used, because the data directory is %s", m.quote(volume), m.quote(choice.Dir))
	if !isNew {
		choice.warnf("%s; move the data to that volume before you replace this container (%s)", unused, misplacedPage)
		return choice, nil
	}
	cure := fmt.Sprintf("To keep the data, pass --data-dir %s to every command, or mount a volume for the data directory. "+
		"If you do not need to keep it, pass --data-dir /tmp/witan (%s)", m.quote(m.advisedDir(s, volume)), rulePage)
	if !datafiles.IsDataVolume(volume) { // it may as well be a project's folder, or a mount of the platform
		choice.warnf("%s, which disappears with this container. %s", unused, cure)
		return choice, nil
	}
	return choice, fmt.Errorf("%w: %s. %s", ErrUnusedVolume, unused, cure)
}

func (c *Choice) warnf(format string, args ...any) {
	c.Warnings = append(c.Warnings, fmt.Sprintf(format, args...))
}

// dirOn returns the usual data directory on a volume.
func (s Settings) dirOn(volume string) string {
	if filepath.Dir(s.Deployed) == volume {
		return s.Deployed
	}
	return filepath.Join(volume, s.Name+".etcd")
}

// placesOn returns the directories of a volume that may hold data from when it was mounted at another path.
func (s Settings) placesOn(volume string) []string {
	return []string{volume, filepath.Join(volume, "data"), s.dirOn(volume)}
}

// advisedDir returns the directory to recommend on a volume. If a member's data is there, any other would hide it.
func (m Machine) advisedDir(s Settings, volume string) string {
	for _, dir := range s.placesOn(volume) {
		if m.Disk.Inspect(dir).HasData {
			return dir
		}
	}
	return s.dirOn(volume)
}

// defaultDir returns the default directory with the most durable storage, and of those the first.
func (m Machine) defaultDir(s Settings) string {
	dirs := m.usualDirs(s)
	if v := m.mountOf(m.WorkDir); m.Container && v.Storage == Volume && v.Writable && !systemPath.MatchString(v.Path) {
		dirs = append(dirs, m.abs(s.Name+".etcd")) // as in etcd
	}
	if usable := slices.DeleteFunc(slices.Clone(dirs), m.isOnReadOnlyInput); len(usable) > 0 {
		dirs = usable
	}
	return slices.MaxFunc(dirs, func(a, b string) int { return int(m.mountOf(a).Storage - m.mountOf(b).Storage) })
}

// isOnReadOnlyInput reports whether dir is on a read-only volume without data, such as one that supplies a snapshot.
// With data, it is more likely the member's own volume, and an error is better than an empty member.
func (m Machine) isOnReadOnlyInput(dir string) bool {
	v := m.mountOf(dir)
	isReadOnlyVolume := m.Container && v.ReadOnly && v.Storage == Volume
	return isReadOnlyVolume && !m.mayHaveData(v.Path) && !m.mayHaveData(dir)
}

func (m Machine) mayHaveData(dir string) bool {
	found := m.Disk.Inspect(m.abs(dir))
	return found.HasData || found.HasEtcdData || found.Unreadable
}

// usualDirs returns the deployment's default, and the defaults of etcd's images for which something is mounted.
// Those images work in / or in /var/lib/etcd. A mount of the very directory comes first, because it can have no other purpose.
//
// Outside the image the paths are relative to the working directory. So they match nothing under systemd, whose
// sandbox makes mount points of ordinary directories.
func (m Machine) usualDirs(s Settings) []string {
	roots := []string{m.WorkDir}
	if m.Container && m.WorkDir != "/" {
		roots = append(roots, "/")
	}
	var mounted, below []string
	for _, root := range roots {
		inRoot := filepath.Join(root, s.Name+".etcd")
		etcdWorkDir := filepath.Join(root, "var/lib/etcd")
		inWorkDir := filepath.Join(etcdWorkDir, s.Name+".etcd")
		switch {
		case m.isMountPoint(inRoot):
			mounted = append(mounted, inRoot)
		case m.isMountPoint(inWorkDir):
			mounted = append(mounted, inWorkDir)
		case m.isMountPoint(etcdWorkDir):
			below = append(below, inWorkDir)
		}
	}
	return slices.Concat(mounted, []string{s.Deployed}, below)
}

func (m Machine) quote(path string) string { return shell.Quote(m.abs(path)) }
