package backups

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/util/agefile"
)

// The name of a backup consists of the member's name, the cluster ID, the index, the time, the
// revision of the v3 API unless that is still the first, and the founding, which earlier releases left out:
//
//	infra1-7e27652122e8b2ae-00000000000000004711-20260102T150405Z.wbk
//	infra1-7e27652122e8b2ae-00000000000000004711-20260103T150405Z-r815_5be1c07a93d2f648.wbk
//
// The name of an encrypted backup ends in .wbk.age. A backup gets its name only when it is complete.
const (
	suffix       = ".wbk"
	timeLayout   = "20060102T150405Z"
	revisionMark = "-r"
	foundingMark = "_"
)

// keepSuffix makes the name of an empty file beside a backup, which takes that backup out of the rotation.
const keepSuffix = ".keep"

// stored is a complete backup.
type stored struct {
	name     string
	index    uint64
	revision int64     // 0 if the name has none
	created  time.Time // by the member's wall clock, which may have been wrong
	founding string    // "" if the name has none
	kept     bool      // see keepSuffix
}

// newStored names a backup. prefix ends with the hyphen before the index.
func newStored(prefix string, index uint64, revision int64, created time.Time) stored {
	b := stored{index: index, created: created.UTC().Truncate(time.Second)}
	b.name = fmt.Sprintf("%s%020d-%s", prefix, index, b.created.Format(timeLayout))
	if revision > 1 {
		b.name, b.revision = fmt.Sprint(b.name, revisionMark, revision), revision
	}
	b.name += suffix
	return b
}

// withFounding returns a result of newStored with a founding, unless that is unknown.
func (b stored) withFounding(founding string) stored {
	if founding != "" {
		b.name, b.founding = strings.TrimSuffix(b.name, suffix)+foundingMark+founding+suffix, founding
	}
	return b
}

// isAheadOf reports whether b has changes that other lacks.
func (b stored) isAheadOf(other stored) bool {
	return b.index > other.index || b.revision > other.revision
}

// mayBeOf reports whether the name of b fits a cluster of that origin.
func (b stored) mayBeOf(o origin.Origin) bool {
	if b.founding != "" {
		return b.founding == o.Founding
	}
	return b.index >= o.FirstIndex
}

// ownBackups returns those of all that are of the cluster's present history. Any other may be the only copy of its
// data, whatever its numbers are. present is the cluster as it is now.
//
// A backup of an earlier release counts only if it is not ahead of the first backup with this founding. With more
// than keep of those, the first may be gone, and so are all earlier backups that have ever counted.
func ownBackups(all []stored, o origin.Origin, present stored, keep int) []stored {
	var own, earlier []stored
	for _, b := range all {
		switch {
		case !b.mayBeOf(o):
		case b.founding == o.Founding:
			own = append(own, b)
		default:
			earlier = append(earlier, b)
		}
	}
	if len(own) > keep {
		return own
	}
	return append(own, slices.DeleteFunc(earlier, func(b stored) bool { return b.isAheadOf(present) || slices.ContainsFunc(own, b.isAheadOf) })...)
}

// cutSuffix returns name without the suffix of a plain or an encrypted backup, and whether it has one.
func cutSuffix(name string) (string, bool) {
	return strings.CutSuffix(strings.TrimSuffix(name, agefile.Suffix), suffix)
}

// parseNames returns the backups among names that consist of prefix, an index, a time and perhaps a
// revision and a founding.
func parseNames(prefix string, names []string) (all []stored) {
	markers := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasSuffix(name, keepSuffix) })
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, prefix)
		rest, whole := cutSuffix(rest)
		rest, founding, _ := strings.Cut(rest, foundingMark)
		rest, marked, _ := strings.Cut(rest, revisionMark)
		revision, revisionErr := strconv.ParseInt(cmp.Or(marked, "0"), 10, 64)
		digits, stamp, _ := strings.Cut(rest, "-")
		index, indexErr := strconv.ParseUint(digits, 10, 64)
		created, timeErr := time.Parse(timeLayout, stamp)
		if ok && whole && indexErr == nil && timeErr == nil && revisionErr == nil {
			all = append(all, stored{name, index, revision, created, founding, slices.Contains(markers, name+keepSuffix)})
		}
	}
	return all
}

// oldestFirst sorts the backups of one member. The index and the revision decide, because they grow
// whatever the clock does. Among equal ones, a date after now is known to be wrong and counts as the oldest.
func oldestFirst(all []stored, now time.Time) {
	date := func(b stored) time.Time {
		if b.created.After(now) {
			return time.Time{}
		}
		return b.created
	}
	slices.SortFunc(all, func(x, y stored) int {
		return cmp.Or(cmp.Compare(x.index, y.index), cmp.Compare(x.revision, y.revision), date(x).Compare(date(y)), strings.Compare(x.name, y.name))
	})
}

// newestBefore returns the newest backup that is not dated after now.
func newestBefore(all []stored, now time.Time) (newest stored, found bool) {
	oldestFirst(all, now)
	for _, b := range slices.Backward(all) {
		if !b.created.After(now) {
			return b, true
		}
	}
	return stored{}, false
}

// splitLost separates the backups with changes that the cluster has lost: those that are ahead of it, or once were.
func splitLost(all []stored, present stored) (rotating, lost []stored) {
	for _, b := range all {
		if b.kept || b.isAheadOf(present) {
			lost = append(lost, b)
		} else {
			rotating = append(rotating, b)
		}
	}
	return rotating, lost
}

// surplus returns the backups to delete so that keep remain. present is the cluster's state, and has a name if it was
// just saved: that backup then is among those that remain. Those that splitLost returns as lost do not count.
func surplus(all []stored, present stored, keep int) (remove, lost []stored) {
	oldestFirst(all, present.created)
	remove, lost = splitLost(all, present)
	if i := slices.IndexFunc(remove, func(b stored) bool { return b.name == present.name }); i >= 0 {
		remove, keep = slices.Delete(remove, i, i+1), keep-1
	}
	return remove[:max(len(remove)-keep, 0)], lost
}
