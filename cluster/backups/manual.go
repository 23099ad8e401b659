package backups

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/backup"
)

// Manual is a backup that no schedule has named, such as one from witanctl. Its founding is unknown, and so is its time
// if only its name could be read.
type Manual struct {
	stored
	clusterID uint64
}

// mayContinue reports whether b may be of the history of a replay. An earlier founding can have the same cluster ID and
// higher indexes, but its backups are older than every file of this one.
func (b Manual) mayContinue(got *archive.Replayed) bool {
	isEarlier := !b.created.IsZero() && b.created.Before(got.Since)
	return b.clusterID == got.ClusterID && !isEarlier
}

// ReadManual returns the manual backups among the names in a target. They can have any name, so it reads the header of
// each file. It warns of a file that is named like a backup, but tells nothing of its content.
func ReadManual(ctx context.Context, target archive.Target, names []string, identities agefile.Identities, warn func(string)) (all []Manual) {
	for _, name := range names {
		if !mayBeManual(target, name) {
			continue
		}
		info, err := readHeader(ctx, target, name, identities)
		if err != nil {
			info = parseDefaultName(name) // it may be encrypted to another key, or belong to another user
		}
		if info.ClusterID != 0 {
			b := newStored("", info.Index, info.Revision, info.Time)
			b.name, b.created = name, info.Time
			all = append(all, Manual{b, info.ClusterID})
		} else if _, isBackup := cutSuffix(name); isBackup {
			warn(fmt.Sprintf("cannot tell whether %s is newer than the archive: %v", target.Path(name), err))
		}
	}
	return all
}

// mayBeManual reports whether name is a complete file, and not a scheduled backup.
func mayBeManual(target archive.Target, name string) bool {
	if m := namePrefix.FindStringSubmatch(name); m != nil && len(parseNames(m[1], []string{name})) > 0 {
		return false
	}
	if info, err := os.Stat(target.Path(name)); err == nil && !info.Mode().IsRegular() { // opening a pipe would block
		return false
	}
	return !strings.HasSuffix(name, "/") && !strings.HasSuffix(name, durable.TempSuffix)
}

func readHeader(ctx context.Context, target archive.Target, name string, identities agefile.Identities) (backup.Info, error) {
	file, err := target.Get(ctx, name)
	if err != nil {
		return backup.Info{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	plain, _, err := identities.Decrypt(file)
	if err != nil {
		return backup.Info{}, err
	}
	r, err := backup.NewReader(plain)
	if err != nil {
		return backup.Info{}, err
	}
	defer r.Close()
	return r.Info(), nil
}

// defaultName captures the cluster ID, the index and the revision in a result of backup.Info.FileName.
var defaultName = regexp.MustCompile(`^witan-([0-9a-f]{1,16})-(\d{1,19})(?:-r(\d{1,18}))?(?:-stale)?\.wbk(?:\.age)?$`)

// parseDefaultName returns what a default name says of a backup, and the zero Info for any other name.
func parseDefaultName(name string) (info backup.Info) {
	if m := defaultName.FindStringSubmatch(name); m != nil { // the pattern admits only numbers that fit
		info.ClusterID, _ = strconv.ParseUint(m[1], 16, 64)
		info.Index, _ = strconv.ParseUint(m[2], 10, 64)
		info.Revision, _ = strconv.ParseInt(m[3], 10, 64) // 0 if there is none
	}
	return info
}
