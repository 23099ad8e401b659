package doctor

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/util/shell"
)

// The states of a member.
const (
	StateReady       = "ready"
	StateUnready     = "unready"
	StateUnreachable = "unreachable"
	StateUnstarted   = "unstarted"
)

// Identity is a member's entry in the list of members.
type Identity struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"` // empty until it has started
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
	IsLearner  bool     `json:"isLearner,omitempty"`
}

// Member is the status that one member reports.
type Member struct {
	Identity
	State       string    `json:"state"`
	Reason      string    `json:"reason,omitempty"` // why it is not ready
	Endpoint    string    `json:"endpoint,omitempty"`
	Version     string    `json:"version,omitempty"`
	EtcdVersion string    `json:"etcdVersion,omitempty"` // that /version claims
	Index       uint64    `json:"index"`
	Lag         uint64    `json:"lag"` // log entries behind the most advanced replicas
	SizeBytes   uint64    `json:"sizeBytes"`
	MemoryBytes uint64    `json:"memoryBytes"`
	Groups      []Replica `json:"groups,omitempty"`
	Added       []Replica `json:"added,omitempty"`
	Upgrade     *Upgrade  `json:"upgrade,omitempty"`
	V3          *V3Space  `json:"v3,omitempty"`      // only after AddV3Status
	CatchUp     []string  `json:"catchUp,omitempty"` // the progress of its snapshots, in words
	Archive     *Archive  `json:"archive,omitempty"` // nil without --backup-continuous

	err         error // why it is unreachable
	leaderless  bool  // it is not ready for lack of a quorum
	cutOff      bool  // see markCutOff
	namesake    bool  // another member has its name
	ready       readiness
	metricsText string
	metrics     map[string]float64 // summed over their labels
	skew        time.Duration      // the least by which its clock differs from ours
	started     time.Time
	meta        Replica // of the meta group
	askedBy     *Member // nil if it was asked from outside the cluster
}

// Replica is one entry of /v2/stats/groups.
type Replica struct {
	Kind      string   `json:"kind,omitempty"` // of an added group
	Group     int      `json:"group"`
	Leader    string   `json:"leader"`
	Term      uint64   `json:"term"`
	RaftIndex uint64   `json:"raftIndex"`
	Index     uint64   `json:"index"`
	Hash      string   `json:"hash"`
	Voters    []string `json:"voters"`
}

// name returns the number of a key group, or the kind of an added one.
func (r *Replica) name() string { return cmp.Or(shell.Printable(r.Kind), strconv.Itoa(r.Group)) }

// levelWith reports whether two replicas have applied the same log entries.
func (r *Replica) levelWith(o Replica) bool {
	return o.name() == r.name() && o.RaftIndex == r.RaftIndex
}

// differs reports whether two replicas should hold the same data, and do not.
func (r *Replica) differs(o Replica) bool { return r.levelWith(o) && o.Hash != r.Hash }

// Replicas returns those of the key groups and of the added groups.
func (m *Member) Replicas() []Replica { return slices.Concat(m.Groups, m.Added) }

// Responded reports whether the member has given its figures.
func (m *Member) Responded() bool { return m.metrics != nil }

// label names the member for a person.
func (m *Member) label() string {
	if m.namesake {
		return shell.Printable(m.Name + " (" + m.ID + ")")
	}
	return shell.Printable(cmp.Or(m.Name, m.ID))
}
