package procs

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/witan-kv/witan/scripts/internal/links"
)

// Kind is the server under test.
type Kind string

// The servers that this package can start.
const (
	Witan  Kind = "witan"
	Etcd   Kind = "etcd"     // 3.4, with the v2 API
	Etcd37 Kind = "etcd-3.7" // has no v2 API, so only the methods in v3.go can ask it
)

// Config describes a cluster.
type Config struct {
	Kind          Kind
	Binary        string
	OtherBinary   string // if set, the members with an odd ID run this binary; but see Upgrade
	Members       int
	Groups        int        // key groups; etcd has one
	Dir           string     // logs, and the data unless DataDirs is given
	DataDirs      []string   // indexed by member ID; may be empty
	SnapshotCount int        // 0 is the server's default
	Extra         []string   // more flags for every member; they override the built-in ones
	Links         *links.Net // proxies in front of the peer ports; may be nil
	HTTPS         bool       // for clients and peers; Extra has the certificates
	Gateway       bool       // the cluster has a gateway, which gets Extra too
	FlushOften    bool       // see testseam.FlushOften; it needs a binary with a Seam
	Token         string     // sent with the requests of v3.go; see Cluster.SetToken

	// Upgrade makes all initial members and the gateway run OtherBinary, each until Member.Upgrade.
	Upgrade bool
	// MaxClusterVersion, unless it is 0, keeps the cluster at this version.
	MaxClusterVersion int

	// FlagsOf, if not nil, returns more flags for one member.
	FlagsOf func(*Member) []string
	// Args, if not nil, returns the whole command line of a server that is neither witan nor etcd.
	Args func(*Member) []string
}

// startsOnOther reports whether the member with this ID runs OtherBinary at first.
func (c *Config) startsOnOther(id int) bool {
	if c.Upgrade {
		return id < c.Members
	}
	return c.OtherBinary != "" && id%2 == 1
}

func (c *Config) binary(m *Member) string {
	if m.runsOther {
		return c.OtherBinary
	}
	return c.Binary
}

func (c *Config) args(m *Member) []string {
	if c.Args != nil {
		return c.Args(m)
	}
	args := []string{
		"--name", m.Name, "--data-dir", m.DataDir,
		"--listen-client-urls", m.Client, "--advertise-client-urls", m.Client,
		"--listen-peer-urls", cmp.Or(m.Listen, m.Peer), "--initial-advertise-peer-urls", m.Peer,
		"--initial-cluster", m.Initial, "--initial-cluster-token", "test-cluster", "--initial-cluster-state", m.State,
	}
	if c.SnapshotCount > 0 {
		args = append(args, "--snapshot-count", fmt.Sprint(c.SnapshotCount))
	}
	switch c.Kind {
	case Etcd:
		args = append(args, "--enable-v2=true", "--logger", "zap", "--log-outputs", "stderr")
	case Witan:
		args = append(args, "--groups", fmt.Sprint(c.Groups))
	}
	if c.FlagsOf != nil {
		args = append(args, c.FlagsOf(m)...)
	}
	return slices.Concat(args, c.Extra, m.Flags)
}
