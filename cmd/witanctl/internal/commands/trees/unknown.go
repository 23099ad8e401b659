package trees

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/openapi/client"
)

// warnOfUnknown names the keys that trees of the past may lack, and says what becomes of them.
func warnOfUnknown(app *cli.App, fate string, trees ...*treefile.Tree) {
	var expiring, others []string
	for _, t := range trees {
		expiring = append(expiring, t.Expiring...)
		others = append(others, slices.DeleteFunc(slices.Clone(t.Unknown), func(key string) bool { return slices.Contains(t.Expiring, key) })...)
	}
	if len(expiring) > 0 {
		app.Warnf("Expiring keys whose past is unknown are %s, at or below: %s", fate, listKeys(expiring))
	}
	app.WarnUnknown(others, fate)
}

// failIfLost returns the error of a command that has done what it could without the past of some keys, if there are any.
func failIfLost(app *cli.App, what string, lost []string) error {
	if len(lost) == 0 {
		return nil
	}
	return withArchiveHint(app, cli.Failf(cli.ExitServer,
		"the %s is incomplete: versions were evicted or forgotten, so the past is no longer known at or below %s", what, listKeys(lost)))
}

// failIfUnknown is failIfLost for trees of the past. Keys that are not meant to have a history are only worth a note,
// unless they are the very directory that the user has named.
func failIfUnknown(app *cli.App, what string, trees ...*treefile.Tree) error {
	var lost []string
	for _, t := range trees {
		lost = append(lost, t.Lost...)
	}
	if len(lost) > 0 {
		return failIfLost(app, what, lost)
	}
	for _, t := range trees {
		if isRootUnknown(t) {
			return withArchiveHint(app, cli.Failf(cli.ExitServer,
				"the %s is incomplete: the state of %s at that time is unknown, because its past is kept only for the last --event-history changes",
				what, cli.Printable(t.Root)))
		}
	}
	return nil
}

// unversionedDirs are the directories for which members keep no version history.
var unversionedDirs = []string{coord.LocksDir, coord.ElectionsDir, coord.BarriersDir, coord.QueuesDir, coord.TopicsDir, service.Dir}

// isRootUnknown reports whether the cluster has no history of the root of t. A gap at the root does not prove that,
// because 0.6.0 reports the same gap for an ordinary directory that has held many locks.
func isRootUnknown(t *treefile.Tree) bool {
	if !slices.Contains(t.Unknown, t.Root) || slices.Contains(t.Expiring, t.Root) {
		return false
	}
	for n := range t.All() {
		if !n.Dir {
			return slices.ContainsFunc(unversionedDirs, func(dir string) bool { return treefile.Within(t.Root, dir) })
		}
	}
	return true
}

// failIfMisnamed is failIfLost for keys whose names v2's JSON has garbled, so that a write would go to another key.
func failIfMisnamed(keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	return fmt.Errorf("keys were skipped, because names that are not UTF-8 cannot be read exactly: %s", listKeys(keys))
}

func withArchiveHint(app *cli.App, err error) error {
	return cli.WithHint(err, "for an older state, use 'witan replay' on an archive, and '"+app.Program()+" restore'; see docs/point-in-time.md")
}

// explainCleared is for an error of kvclient.IsCompacted. If the cluster is younger than the time, nothing was
// cleared, and only a restored cluster has an older state anywhere.
func explainCleared(app *cli.App, err error) error {
	if !strings.Contains(err.Error(), timefmt.TooYoung) {
		return withArchiveHint(app, err)
	}
	if e, ok := errors.AsType[*client.Error](err); ok {
		err = cli.Failf(cli.ExitServer, "%s", e.Cause)
	}
	return cli.WithHint(err, "for an older state, you need a backup from before this cluster began")
}

// mostNamed is how many keys a message names.
const mostNamed = 20

func listKeys(keys []string) string {
	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
	text := cli.Printable(strings.Join(keys[:min(len(keys), mostNamed)], ", "))
	if len(keys) > mostNamed {
		text += fmt.Sprintf(" and %d more", len(keys)-mostNamed)
	}
	return text
}
