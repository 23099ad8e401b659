package datadir

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// Identity says whose data a data directory holds. It is synced before the first replica starts,
// and checked before anything is opened (docs/internals/design.md §7). Without that check, Dragonboat panics or
// silently loses writes when a replica restarts with other settings or another member's data.
//
// An Identity has no lock of its own.
type Identity struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"clusterID,string"`
	MemberID  uint64 `json:"memberID,string"`
	Groups    int    `json:"groups"`
	// FirstIndex is the index a fresh key store starts from: etcd spends 2M+1
	// indexes on bootstrapping M members (docs/internals/v2-contract.md §1.13).
	FirstIndex uint64 `json:"firstIndex"`
	// Members are the initial members: the initial voters of every group.
	Members []Member `json:"members"`
	// The layout of the raft log, which Dragonboat fixes at the first start.
	LogStore   string `json:"logStore"`
	LogShards  uint64 `json:"logShards"`
	ExecShards uint64 `json:"execShards"`
	// Started says that every replica was started once: from then on a missing
	// raft log is a loss, not a first start.
	Started bool `json:"started"`
	// Published says that the cluster has accepted the member with this directory.
	Published bool `json:"published,omitempty"`

	// BootstrapID tells this cluster from others that were bootstrapped with the same flags, and so have the
	// same ids. It is 0 until the member has learned it (membership.Directory.BootstrapID).
	BootstrapID uint64 `json:"founding,omitempty,string"`
	// Ancestors are the bootstraps that the cluster was recovered from, with 0 for an unknown one.
	Ancestors []uint64 `json:"ancestors,omitempty"`

	// Joined says that the member was added to a running cluster. Its replicas
	// began as learners, and Dragonboat has to be told so at every start, long
	// after they have become voters (docs/internals/libraries.md §0.9).
	Joined bool `json:"joined,omitempty"`
	// Contacts are the members that this one learned of when it joined. They are used until it has
	// caught up with the member table.
	Contacts []Member `json:"contacts,omitempty"`

	// Instance is a random number created with the directory, and Boots counts the starts from it.
	// The cluster records both. It recognises a wiped directory by a new instance, and a
	// rolled-back one by a count that was used before.
	Instance uint64 `json:"instance,string"`
	Boots    uint64 `json:"boots"`
	// PeerURLs are those of the last start. They help to detect a copy of a running member.
	PeerURLs []string `json:"peerURLs,omitempty"`

	// Lineage names the backup or the survivor that the cluster's initial state came from. It is empty
	// if the cluster began empty. A key group's log is only valid on top of that state.
	Lineage string `json:"seed,omitempty"`
	// Auth holds the users and roles of that initial state, until they are in the log.
	Auth *v2auth.Table `json:"auth,omitempty"`
	// V3Auth is the same for the v3 API. It needs a FirstVersion of 2.
	V3Auth *v3auth.Table `json:"flatAuth,omitempty"`
	// Removed are the ids that were already banned when the cluster began.
	Removed []uint64 `json:"removed,omitempty"`
	// Rebuilt maps the number of each group whose store was fetched from another member to the raft index of that
	// store. The index may be beyond the end of this member's log.
	Rebuilt map[int]uint64 `json:"rebuilt,omitempty"`
	// Forced says that the member was made the only one of its cluster, and has not been started
	// without --force-new-cluster since.
	Forced bool `json:"forced,omitempty"`

	// Version is the cluster version that a binary must support to open the directory. See Require.
	Version int `json:"version,omitempty"`
	// FirstVersion is the cluster version with which the meta group's log begins. It is 0 unless the
	// cluster was recovered after its version had risen.
	FirstVersion int `json:"firstVersion,omitempty"`
	// ClaimsV3 says that the cluster which the Lineage came from named etcd 3 in /version. An earlier
	// release drops the field, and its start ends that claim in any case.
	ClaimsV3 bool `json:"claimsV3,omitempty"`

	// Added are the groups that the cluster has gained, in that order, as far as this member has got.
	Added []AddedGroup `json:"added,omitempty"`
	// Inherited are the kinds of those that a recovery has taken over. The meta group's log begins with them.
	Inherited []groupid.Kind `json:"inherited,omitempty"`

	// Checksum is the CRC-32C of the file with noChecksum in its place, in hex.
	Checksum string `json:"checksum,omitempty"`
}

const noChecksum = "00000000"

// checksumField returns the checksum as it appears in the file.
func checksumField(sum string) []byte { return []byte(`"checksum": "` + sum + `"`) }

func identityChecksum(b []byte) string {
	return fmt.Sprintf("%08x", crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

// encode returns the content of the file.
func (id *Identity) encode() ([]byte, error) {
	blank := *id
	blank.Checksum = noChecksum
	b, err := json.MarshalIndent(&blank, "", "  ")
	if err != nil {
		return nil, err
	}
	return bytes.Replace(b, checksumField(noChecksum), checksumField(identityChecksum(b)), 1), nil
}

// checksumMatches verifies the file content b. Files of older versions have no checksum, and pass.
func checksumMatches(b []byte, sum string) bool {
	b = bytes.TrimSuffix(b, []byte{'\n'})
	return sum == "" || identityChecksum(bytes.Replace(b, checksumField(sum), checksumField(noChecksum), 1)) == sum
}

// Member is a member as an Identity records it.
type Member struct {
	ID       uint64   `json:"id,string"`
	Name     string   `json:"name"`
	PeerURLs []string `json:"peerURLs"`
}

// The layout of the raft log. A directory with another layout is rejected.
const (
	logStore   = "pebble"
	LogShards  = 1 // Pebble databases
	ExecShards = 1 // goroutines that step replicas and write the log
)

// Require makes binaries that do not support a cluster version reject the directory, once the identity
// is saved. 0.2.0 knows no versions, but rejects every format but the first.
func (id *Identity) Require(version int) {
	id.Format, id.Version = formats.IdentityPlain, 0
	if version > formats.ClusterInitial {
		id.Format, id.Version = formats.IdentityVersioned, version
	}
}

// Required returns the cluster version that a binary must support to open the directory.
func (id *Identity) Required() int { return max(id.Version, formats.ClusterInitial) }

// NewIdentity returns an identity for a new data directory. The caller fills in the cluster and the
// member.
func NewIdentity(instance uint64) *Identity {
	return &Identity{
		Format: formats.IdentityPlain, Instance: instance,
		LogStore: logStore, LogShards: LogShards, ExecShards: ExecShards,
	}
}

// LoadIdentity reads the identity of a data directory. It returns nil if there is none, and an
// error if the file is damaged or has a format or a field that this build does not know.
func LoadIdentity(dir string) (*Identity, error) { return loadIdentityFrom(dir, IdentityFile) }

// LoadNextIdentity reads the identity that SaveNext wrote. It returns nil if there is none.
func LoadNextIdentity(dir string) (*Identity, error) { return loadIdentityFrom(dir, NextIdentityFile) }

func loadIdentityFrom(dir, name string) (*Identity, error) {
	b, err := os.ReadFile(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	id, err := decodeIdentity(b)
	if errors.Is(err, strictjson.ErrNotUnderstood) {
		return nil, fmt.Errorf("cluster: %s in %s: %w", name, dir, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: %s in %s cannot be read (%w); %s", name, dir, err, LossAdvice)
	}
	if id.LogStore != logStore || id.LogShards != LogShards || id.ExecShards != ExecShards {
		return nil, fmt.Errorf("cluster: the data in %s was written with another raft log layout (%s, %d, %d)", dir, id.LogStore, id.LogShards, id.ExecShards)
	}
	return id, nil
}

// decodeIdentity tells a damaged file from an intact one of another version, for which the error
// wraps strictjson.ErrNotUnderstood.
func decodeIdentity(b []byte) (*Identity, error) {
	var head struct {
		Format   int    `json:"format"`
		Checksum string `json:"checksum"`
	}
	if err := json.Unmarshal(b, &head); err != nil {
		return nil, err
	}
	switch {
	case head.Format == 0:
		return nil, errors.New("it does not say whose data this is")
	case head.Format != formats.IdentityPlain && head.Format != formats.IdentityVersioned: // another format may have another checksum
		return nil, strictjson.NotUnderstood(fmt.Errorf("format %d is unknown (the newest known is %d)", head.Format, formats.IdentityVersioned))
	case !checksumMatches(b, head.Checksum):
		return nil, errors.New("its checksum is wrong")
	}
	id := new(Identity)
	if err := strictjson.Decode(b, id); err != nil {
		return nil, err
	}
	if err := formats.CheckCluster(id.Version); err != nil {
		return nil, strictjson.NotUnderstood(err)
	}
	if id.ClusterID == 0 || id.MemberID == 0 || id.Groups < 1 || len(id.Members) == 0 {
		return nil, errors.New("it lacks the cluster, the member, the groups or the founders")
	}
	return id, nil
}

// HasIdentity reports whether a data directory belongs to a member.
func HasIdentity(dir string) (bool, error) {
	_, err := os.Stat(filepath.Join(dir, IdentityFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, cmp.Or(checkWritable(dir), fmt.Errorf("cluster: %w", err))
	}
	return true, nil
}

// Save replaces the identity of a data directory, atomically and durably.
func (id *Identity) Save(dir string) error { return id.saveAs(dir, IdentityFile) }

// SaveNext writes id beside the current identity, which it replaces at the end of a recovery.
func (id *Identity) SaveNext(dir string) error { return id.saveAs(dir, NextIdentityFile) }

func (id *Identity) saveAs(dir, name string) error {
	b, err := id.encode()
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	if err := durable.WriteFile(filepath.Join(dir, name), append(b, '\n')); err != nil {
		return fmt.Errorf("cluster: write the identity: %w", err)
	}
	return nil
}
