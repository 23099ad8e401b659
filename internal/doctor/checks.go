package doctor

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/internal/util/shell"
)

// Where warnings begin.
const (
	maxLag          = 5000 // log entries; members are not asked at exactly the same time
	maxSkew         = 5 * time.Second
	maxFsyncSeconds = 0.1 // recently, or on average since the start
	maxFilesInUse   = 0.8 // of the limit
)

// Endings of advice, which name the command that finds the cause.
const (
	seeSizes = " To see which keys use the most space: witanctl du"
	seeLoad  = " To see which clients cause the load: witanctl top"
)

// Diagnose returns the findings on the members of a Survey. gateways has the metrics of gateways by their URLs.
func Diagnose(ctx context.Context, asker Asker, members []*Member, gateways map[string]string) Findings {
	return diagnose(members, probeAccess(ctx, asker, members), gateways)
}

func diagnose(members []*Member, a access, gateways map[string]string) Findings {
	f := Findings{}
	f.checkQuorum(members)
	f.checkSplit(members)
	f.checkAddresses(members)
	f.checkReplicas(members)
	for _, m := range members {
		f.checkLeftover(m)
		f.checkVolume(m)
		f.checkState(m, members)
		f.checkLinks(m, members)
		f.checkClientURLs(m)
		f.checkResources(m)
		f.checkSlowLeader(m)
		f.checkV3(m)
		f.checkRoomForReplacement(m, members)
		f.checkRestarts(m)
		f.checkClientMemory(m.label(), m.metricsText)
		f.checkNewestBackup(m)
		f.checkArchive(m)
		f.checkCertificates(m.label(), m.metricsText, time.Now())
	}
	f.checkHistories(members)
	for _, endpoint := range slices.Sorted(maps.Keys(gateways)) {
		f.checkCertificates("the gateway "+endpoint, gateways[endpoint], time.Now())
		f.checkClientMemory("the gateway "+endpoint, gateways[endpoint])
	}
	f.checkSetup(members)
	f.checkUpgrade(members)
	f.checkEtcdVersion(members)
	f.checkVersions(members)
	f.checkAccess(members, a)
	f.checkRefusingDNS(members, a, gateways)
	return f.sorted()
}

func (f *Findings) checkQuorum(members []*Member) {
	noun := "member"
	if isLearner := func(m *Member) bool { return m.IsLearner }; slices.ContainsFunc(members, isLearner) {
		members, noun = slices.DeleteFunc(slices.Clone(members), isLearner), "voting member"
	}
	count := map[string]int{}
	for _, m := range members {
		count[m.State]++
	}
	leaderless := slices.ContainsFunc(members, func(m *Member) bool { return m.leaderless })
	joining := slices.ContainsFunc(members, func(m *Member) bool { return m.State == StateUnstarted && m.CatchUp != nil })
	switch started := len(members) - count[StateUnstarted]; {
	case count[StateReady] == 0 && leaderless && count[StateUnready] <= started/2:
		f.add(Problem, fmt.Sprintf("there is no quorum: %d of %d %ss can be reached", count[StateUnready], started, noun),
			"Start the others, because a majority of the members must be running. If they are permanently lost, see docs/recovery.md.")
	case started == 1:
		f.add(Note, "the cluster has only one "+noun, "For high availability, run three members, so that one can fail. To add members, see docs/members.md.")
	case started%2 == 0 && !joining:
		f.add(Warning, fmt.Sprintf("%d %ss survive no more failures than %d", started, noun, started-1), "Add or remove one member, so that the number of voting members is odd.")
	}
}

// checkSplit finds a member that was forced to go on alone while the others still serve.
func (f *Findings) checkSplit(members []*Member) {
	for _, alone := range members {
		if len(alone.Groups) == 0 || !slices.Equal(alone.Groups[0].Voters, []string{alone.ID}) {
			continue
		}
		ledByAnother := func(m *Member) bool {
			return m.State == StateReady && len(m.Groups) > 0 && m.Groups[0].Leader != "" && m.Groups[0].Leader != alone.ID
		}
		if alone.Groups[0].Leader == alone.ID && slices.ContainsFunc(members, ledByAnother) {
			f.add(Problem, alone.label()+" serves as a cluster of its own, beside the others",
				"Stop this member and keep its data directory. Then remove it from the other members' cluster and add it again; see docs/recovery.md.")
		}
	}
}

// checkReplicas compares the replicas that have applied the same log entries, and reports what the members
// have found themselves.
func (f *Findings) checkReplicas(members []*Member) {
	const advice = "Keep the data directories of both members, and see WitanDataDiffers in docs/alerts.md."
	for i, a := range members {
		for _, s := range seriesOf(a.metricsText, "witan_peer_data_differs") {
			if s.value > 0 {
				f.add(Problem, fmt.Sprintf("%s has found different data on %s", a.label(), shell.Printable(s.labels["peer"])), advice)
			}
		}
		for _, r := range a.Replicas() {
			for _, b := range members[i+1:] {
				if slices.ContainsFunc(b.Replicas(), r.differs) {
					f.add(Problem, fmt.Sprintf("%s and %s hold different data in group %s", a.label(), b.label(), r.name()), advice)
				}
			}
		}
	}
}

func (f *Findings) checkState(m *Member, members []*Member) {
	if f.checkCatchUp(m, members) {
		return
	}
	switch m.State {
	case StateUnstarted:
		f.add(Warning, m.label()+" was added but has never started", roomHint(members)+
			"Start it. If it is already running, check its log: data from an earlier start may have made it a cluster of its own. "+
			"If you no longer need it, remove it: witanctl member remove "+shell.Quote(m.ID))
	case StateUnreachable:
		f.add(Problem, m.label()+" cannot be reached: "+m.Reason, adviceFor(m, members))
	case StateUnready:
		f.checkUnready(m, members)
	}
	if m.metrics["witan_is_leaving"] > 0 {
		f.add(Warning, "the removal of "+m.label()+" is unfinished, and that member takes no writes",
			"Keep it running until it exits, because the others may need its vote. Start the members that are down, and repair broken links.")
	}
	if m.Lag > maxLag {
		f.add(Warning, fmt.Sprintf("%s is %d log entries behind", m.label(), m.Lag), "If the lag does not decrease, check the member's disk and network.")
	}
	if m.skew > maxSkew {
		ours := "this machine's"
		if m.askedBy != nil {
			ours = "that of " + m.askedBy.label()
		}
		f.add(Warning, fmt.Sprintf("the clock of %s differs from %s by %s", m.label(), ours, m.skew.Round(time.Second)),
			"Synchronize the clocks with NTP. The difference affects displayed times, but not TTLs.")
	}
}

func (f *Findings) checkResources(m *Member) {
	if free := m.metrics["witan_disk_free_bytes"]; m.metrics["witan_read_only"] > 0 {
		f.add(Problem, m.label()+" refuses writes because its disk is nearly full", "Free some space or enlarge the disk."+seeSizes)
	} else if free < 2*m.metrics["witan_disk_required_bytes"] || free < m.metrics["witan_disk_size_bytes"]/20 {
		f.add(Warning, fmt.Sprintf("%s has only %s of free disk space", m.label(), humanize.IBytes(uint64(free))), "Free some disk space, because the member rejects writes once its disk is nearly full."+seeSizes)
	}
	const fsync = "witan_raft_log_fsync_duration_seconds"
	mean := m.metrics[fsync+"_sum"] / max(m.metrics[fsync+"_count"], 1) // since the start, so it hides a disk that has just become slow
	if took := max(mean, m.metrics["witan_recent_sync_seconds"]); took > maxFsyncSeconds {
		f.add(Warning, fmt.Sprintf("%s needs %.0f ms to sync a write", m.label(), took*1000), "Move its data directory to a faster or dedicated disk."+seeLoad)
	}
	if open, limit := m.metrics["process_open_fds"], m.metrics["process_max_fds"]; open > maxFilesInUse*limit {
		f.add(Warning, fmt.Sprintf("%s uses %.0f of %.0f file descriptors", m.label(), open, limit), "Raise its limit on open files, with LimitNOFILE in systemd or with ulimit -n."+seeLoad)
	}
	if interval := m.metrics["witan_backup_interval_seconds"]; interval > 0 && m.metrics["witan_backup_age_seconds"] > 2*interval {
		f.add(Warning, m.label()+" has made no recent backup", "The member's log shows the cause. Make a backup now: witanctl backup")
	}
}

func (f *Findings) checkSetup(members []*Member) {
	versions, mayBackUp := map[string]bool{}, false
	for _, m := range members {
		if m.Version != "" {
			versions[m.Version] = true
		}
		mayBackUp = mayBackUp || m.State != StateUnstarted && m.metrics == nil || m.Archive != nil || m.metrics["witan_backup_interval_seconds"] > 0
	}
	if len(versions) > 1 {
		f.add(Warning, "the members run different versions: "+strings.Join(slices.Sorted(maps.Keys(versions)), ", "), "Finish the upgrade, so that all members run the same release.")
	}
	if !mayBackUp {
		f.add(Note, "no member makes scheduled backups", "Start one with --backup-dir, or run witanctl backup regularly.")
	}
}

func (f *Findings) checkAccess(members []*Member, a access) {
	var urls []string
	for _, m := range members {
		urls = slices.Concat(urls, m.PeerURLs, m.ClientURLs)
	}
	if i := slices.IndexFunc(urls, isExposed); i >= 0 {
		f.add(Warning, urls[i]+" is on the network without TLS", "Traffic to this URL is not encrypted. To set up TLS, see docs/without-key.md.")
	}
	f.checkAccessSettings(members)
	f.checkRotation(members)
	f.checkLoneAuth(a)
	switch guest := a.guest; {
	case guest == nil || guest.User != "":
	case !guest.Enabled && a.v3.Enabled:
		if len(a.guarded) > 0 && len(a.open) == 0 {
			f.checkGuest("every key of v2", guest.Permissions.KV.Read, guest.Permissions.KV.Write)
		}
	case !guest.Enabled:
		f.add(Note, "authentication is off", "Every client may change everything. To enable it, see docs/auth.md.")
	default:
		keys := "every key of v2"
		if len(a.guarded) > 0 && len(a.v3.Permissions.Read)+len(a.v3.Permissions.Write) > 0 {
			keys += ", and those of v3 that match"
		}
		f.checkGuest(keys, guest.Permissions.KV.Read, guest.Permissions.KV.Write)
	}
}

// checkGuest warns of the patterns that give guests every key.
func (f *Findings) checkGuest(keys string, read, write []string) {
	for _, all := range []string{"/*", "*"} {
		revoke := "witanctl -u root role revoke guest --path " + shell.Quote(all)
		switch reads := slices.Contains(read, all); {
		case slices.Contains(write, all):
			f.add(Warning, "authentication is on, but guests may write "+keys, revoke+map[bool]string{false: " --write", true: " --readwrite"}[reads])
		case reads:
			f.add(Warning, "authentication is on, but guests may read "+keys, revoke+" --read")
		}
	}
}

func isExposed(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}
