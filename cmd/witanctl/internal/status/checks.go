package status

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Where warnings begin.
const (
	maxLag          = 5000 // log entries; members are not asked at exactly the same time
	maxSkew         = 5 * time.Second
	maxFsyncSeconds = 0.1 // on average since the start
	maxFilesInUse   = 0.8 // of the limit
)

type severity string

const (
	problem severity = "problem" // needs action now
	warning severity = "warning" // may become a problem
	note    severity = "note"    // may be intended
)

type finding struct {
	Severity severity `json:"severity"`
	What     string   `json:"what"`
	Advice   string   `json:"advice"`
}

type findings []finding

func (f *findings) add(s severity, what, advice string) { *f = append(*f, finding{s, what, advice}) }

// diagnose returns the findings, the most severe first. gateways has the metrics of gateways by their URLs.
func diagnose(members []*member, a access, gateways map[string]string) findings {
	f := findings{}
	f.checkQuorum(members)
	f.checkReplicas(members)
	for _, m := range members {
		f.checkState(m, members)
		f.checkResources(m)
		f.checkFlat(m)
		f.checkCertificates(m.label(), m.metricsText, time.Now())
	}
	for _, endpoint := range slices.Sorted(maps.Keys(gateways)) {
		f.checkCertificates("the gateway "+endpoint, gateways[endpoint], time.Now())
	}
	f.checkSetup(members)
	f.checkUpgrade(members)
	f.checkEtcdVersion(members)
	f.checkAccess(members, a)
	order := []severity{problem, warning, note}
	slices.SortStableFunc(f, func(a, b finding) int { return slices.Index(order, a.Severity) - slices.Index(order, b.Severity) })
	return f
}

func (f *findings) checkQuorum(members []*member) {
	noun := "member"
	if isLearner := func(m *member) bool { return m.IsLearner }; slices.ContainsFunc(members, isLearner) {
		members, noun = slices.DeleteFunc(slices.Clone(members), isLearner), "voting member"
	}
	count := map[string]int{}
	for _, m := range members {
		count[m.State]++
	}
	leaderless := slices.ContainsFunc(members, func(m *member) bool { return m.leaderless })
	switch started := len(members) - count[stateUnstarted]; {
	case count[stateReady] == 0 && leaderless && count[stateUnready] <= started/2:
		f.add(problem, fmt.Sprintf("there is no quorum: %d of %d %ss can be reached", count[stateUnready], started, noun),
			"Start the others. If they are lost for good, see docs/backup.md.")
	case started == 1:
		f.add(note, "the cluster has only one "+noun, "Three members survive the loss of one: witanctl member add.")
	case started%2 == 0:
		f.add(warning, fmt.Sprintf("%d %ss survive no more failures than %d", started, noun, started-1), "Add or remove one member.")
	}
}

// checkReplicas compares the replicas that have applied the same log entries.
func (f *findings) checkReplicas(members []*member) {
	for i, a := range members {
		for _, r := range a.replicas() {
			if r.Skipped > 0 {
				f.add(problem, fmt.Sprintf("%s has skipped unreadable log entries in group %d", a.label(), r.Group), "Keep its log and report a bug.")
			}
			for _, b := range members[i+1:] {
				if slices.ContainsFunc(b.replicas(), r.differs) {
					f.add(problem, fmt.Sprintf("%s and %s hold different data in group %s", a.label(), b.label(), r.name()),
						"Make a backup of each, replace the member that differs from the rest, and report a bug.")
				}
			}
		}
	}
}

func (f *findings) checkState(m *member, members []*member) {
	switch m.State {
	case stateUnstarted:
		f.add(warning, m.label()+" was added but has never started", "Start it, or: witanctl member remove "+cli.ShellQuote(m.ID))
	case stateUnreachable:
		f.add(problem, m.label()+" cannot be reached: "+m.Reason, adviceFor(m, members))
	case stateUnready:
		f.add(problem, m.label()+" is not ready: "+m.Reason, "Read its log, and check that it reaches the peer URLs of the others.")
	}
	if m.Lag > maxLag {
		f.add(warning, fmt.Sprintf("%s is %d log entries behind", m.label(), m.Lag), "If that does not shrink, check its disk and its network.")
	}
	if m.skew > maxSkew {
		f.add(warning, fmt.Sprintf("the clock of %s differs from this machine's by %s", m.label(), m.skew.Round(time.Second)),
			"Run NTP. TTLs are not affected, but the times that are shown are.")
	}
}

func (f *findings) checkResources(m *member) {
	if free := m.metrics["witan_disk_free_bytes"]; m.metrics["witan_read_only"] > 0 {
		f.add(problem, m.label()+" refuses writes because its disk is nearly full", "Free some space or enlarge the disk.")
	} else if free < 2*m.metrics["witan_disk_required_bytes"] || free < m.metrics["witan_disk_size_bytes"]/20 {
		f.add(warning, fmt.Sprintf("%s has only %s of free disk space", m.label(), humanize.IBytes(uint64(free))), "Free some space before it refuses writes.")
	}
	const fsync = "witan_raft_log_fsync_duration_seconds"
	if mean := m.metrics[fsync+"_sum"] / max(m.metrics[fsync+"_count"], 1); mean > maxFsyncSeconds {
		f.add(warning, fmt.Sprintf("%s needs %.0f ms to sync a write", m.label(), mean*1000), "Give it a faster disk, or one of its own.")
	}
	if open, limit := m.metrics["process_open_fds"], m.metrics["process_max_fds"]; open > maxFilesInUse*limit {
		f.add(warning, fmt.Sprintf("%s uses %.0f of %.0f file descriptors", m.label(), open, limit), "Raise its limit (LimitNOFILE, ulimit -n).")
	}
	if interval := m.metrics["witan_backup_interval_seconds"]; interval > 0 && m.metrics["witan_backup_age_seconds"] > 2*interval {
		f.add(warning, m.label()+" has made no recent backup", "Its log says why. Make one now: witanctl backup")
	}
}

func (f *findings) checkSetup(members []*member) {
	versions, mayBackUp := map[string]bool{}, false
	for _, m := range members {
		if m.Version != "" {
			versions[m.Version] = true
		}
		mayBackUp = mayBackUp || m.State != stateUnstarted && m.metrics == nil || m.metrics["witan_backup_interval_seconds"] > 0
	}
	if len(versions) > 1 {
		f.add(warning, "the members run different versions: "+strings.Join(slices.Sorted(maps.Keys(versions)), ", "), "Finish the upgrade.")
	}
	if !mayBackUp {
		f.add(note, "no member makes scheduled backups", "Start one with --backup-dir, or run witanctl backup regularly.")
	}
}

func (f *findings) checkAccess(members []*member, a access) {
	var urls []string
	for _, m := range members {
		urls = slices.Concat(urls, m.PeerURLs, m.ClientURLs)
	}
	if i := slices.IndexFunc(urls, isExposed); i >= 0 {
		f.add(warning, urls[i]+" is on the network without TLS", "See docs/security.md.")
	}
	f.checkLoneAuth(a)
	switch guest := a.guest; {
	case guest == nil || guest.User != "", !guest.Enabled && a.v3Auth:
	case !guest.Enabled:
		f.add(note, "authentication is off", "Every client may change everything. See witanctl help auth enable.")
	default:
		f.checkGuest(guest.Permissions.KV.Read, guest.Permissions.KV.Write)
	}
}

// checkGuest warns of the patterns that give guests every key.
func (f *findings) checkGuest(read, write []string) {
	for _, all := range []string{"/*", "*"} {
		revoke := "witanctl -u root role revoke guest --path " + cli.ShellQuote(all)
		switch reads := slices.Contains(read, all); {
		case slices.Contains(write, all):
			f.add(warning, "authentication is on, but guests may write every key", revoke+map[bool]string{false: " --write", true: " --readwrite"}[reads])
		case reads:
			f.add(warning, "authentication is on, but guests may read every key", revoke+" --read")
		}
	}
}

func isExposed(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}
