package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/shell"
)

// Upgrade is a member's view of the cluster's version, from /v2/stats/groups.
type Upgrade struct {
	Cluster   int    `json:"clusterVersion"`
	Supported int    `json:"supported"`
	Offered   int    `json:"offered"`
	Directory int    `json:"directory"`
	WaitsFor  []Wait `json:"waitsFor"`
}

// Wait is a member that keeps the cluster's version from rising.
type Wait struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// BestView returns the view of the member that knows most, or nil if none has responded. Only the
// newest binaries know what the version waits for.
func BestView(members []*Member) (best *Upgrade) {
	for _, m := range members {
		if u := m.Upgrade; u != nil && (best == nil || cmp.Or(u.Cluster-best.Cluster, u.Supported-best.Supported, len(u.WaitsFor)-len(best.WaitsFor)) > 0) {
			best = u
		}
	}
	return best
}

// Summary is one sentence on the version and what it waits for.
func (u *Upgrade) Summary() string {
	if len(u.WaitsFor) == 0 {
		return fmt.Sprintf("The cluster has version %d.", u.Cluster)
	}
	var waits []string
	for _, w := range u.WaitsFor {
		waits = append(waits, w.describe())
	}
	slices.Sort(waits) // by name, like the table
	return fmt.Sprintf("The cluster has version %d. Version %d waits: %s.", u.Cluster, u.Supported, strings.Join(waits, ", "))
}

func (w Wait) describe() string {
	why := map[string]string{
		"older-binary": "runs an older release",
		"held":         "has --max-cluster-version",
		"unreachable":  "cannot be reached",
		"starting":     "is starting",
	}[w.Reason]
	return shell.Printable(cmp.Or(w.Name, w.ID) + " " + cmp.Or(why, w.Reason))
}

// checkUpgrade says for whom the cluster's version waits, and who cannot go back meanwhile.
func (f *Findings) checkUpgrade(members []*Member) {
	u := BestView(members)
	if u == nil {
		return
	}
	for _, w := range u.WaitsFor {
		what := fmt.Sprintf("the cluster stays at version %d of %d because %s", u.Cluster, u.Supported, w.describe())
		switch w.Reason {
		case "older-binary":
			f.add(Warning, what, "Upgrade that member. Alternatively, you can still downgrade the other members, because the cluster version has not increased yet.")
		case "held":
			f.add(Note, what, "When you are sure that you will not need to downgrade, restart that member without that flag or the variable WITAN_MAX_CLUSTER_VERSION.")
		default:
			f.add(Note, what, "The cluster version increases automatically once all members are running and support the new version.")
		}
	}
	for _, m := range members {
		if len(u.WaitsFor) > 0 && m.Upgrade != nil && m.Upgrade.Directory > u.Cluster {
			f.add(Note, fmt.Sprintf("%s has prepared for version %d, and the earlier release refuses its data", m.label(), m.Upgrade.Directory),
				"If you want to downgrade this member, first restart it once with its current binary.")
		}
	}
}

// checkEtcdVersion reports members that claim different versions of etcd, and a cluster that has the v3
// API but does not claim it. Some programs choose their API, and so their key space, by that version.
func (f *Findings) checkEtcdVersion(members []*Member) {
	var claimed, claims []string
	for _, m := range members {
		if version := shell.Printable(m.EtcdVersion); version != "" {
			claimed, claims = append(claimed, version), append(claims, m.label()+" says "+version)
		}
	}
	switch u := BestView(members); {
	case len(claimed) == 0:
	case len(slices.Compact(claimed)) > 1:
		f.add(Warning, "the members differ in /version, by which some programs choose their key space: "+strings.Join(claims, ", "),
			"Set --etcd-version to the same value on all members, or remove it from all of them.")
	case u != nil && u.Cluster >= formats.ClusterGroups && !buildinfo.AtLeast(claimed[0], 3, 0):
		f.add(Note, "the cluster serves the v3 API too, but /version says "+claimed[0]+", as it does after an upgrade from an earlier release",
			"Programs that choose their API from /version continue to use their v2 keys. To switch those programs to v3, which has separate keys, restart all members with --etcd-version="+buildinfo.V3+".")
	}
}
