package membership

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// newestFormat is the newest format of the meta group's log entries and snapshots, with the users and
// roles in them. A new field or operation, or another meaning of an old one, needs a new format and a
// new cluster version. Each entry has the oldest format that can express it.
const newestFormat = formats.MetaRenumbered

// command is one entry of the meta group's log, encoded as JSON. Every command is idempotent, so a
// proposal without a result can be sent again.
type command struct {
	strictjson.Format
	Op         op       `json:"op"`
	ID         uint64   `json:"id,string,omitempty"`    // of the member
	Nonce      uint64   `json:"nonce,string,omitempty"` // equal in all copies of one request
	Name       string   `json:"name,omitempty"`
	PeerURLs   []string `json:"peerURLs,omitempty"`
	ClientURLs []string `json:"clientURLs,omitempty"`
	Instance   uint64   `json:"instance,string,omitempty"`
	Boots      uint64   `json:"boots,omitempty"`
	Strict     bool     `json:"strict,omitempty"`
	Change     uint64   `json:"change,omitempty"`
	Shard      uint64   `json:"shard,omitempty"`

	Auth        *v2auth.Command `json:"auth,omitempty"`
	AuthVersion uint64          `json:"authVersion,omitempty"`
	AuthSeed    *v2auth.Table   `json:"authSeed,omitempty"`

	V3Auth     *v3auth.Command `json:"flatAuth,omitempty"`
	V3AuthSeed *v3auth.Table   `json:"flatAuthSeed,omitempty"`

	Version  int               `json:"version,omitempty"`  // of the cluster; in opPublish, the one that the member offers
	Promises map[uint64]uint64 `json:"promises,omitempty"` // boot counts by member
	Kind     groupid.Kind      `json:"kind,omitempty"`

	FirstNumber uint64 `json:"firstNumber,omitempty"`
	Unified     bool   `json:"unified,omitempty"` // the rise turns the setting on; see State.noteFresh

	MaxLearners *int `json:"maxLearners,omitempty"` // nil means no limit
	OffersV3    bool `json:"offersV3,omitempty"`    // see Table.noteStart
}

type op string

const (
	opPublish op = "publish" // record a member's name, client URLs and data directory at its start
	opAdd     op = "add"     // begin the addition of a member
	opRemove  op = "remove"  // begin the removal of a member
	opUpdate  op = "update"  // replace a member's peer URLs
	opClaim   op = "claim"   // bind an added member to the data directory of a joining process
	opReached op = "reached" // record that group Shard has applied Change

	opAuthChange op = "authChange" // apply Auth if the auth tables still have AuthVersion
	opAuthSeen   op = "authSeen"   // record that a member enforces AuthVersion
	opAuthSeed   op = "authSeed"   // install AuthSeed, after a restore or a recovery

	opRaise    op = "raise"    // set the cluster's Version, which all members have promised
	opAddGroup op = "addGroup" // add the group of Kind, if the cluster has Version

	opAddLearner op = "addLearner"     // like opAdd, for a member that stays a learner
	opPromote    op = "promoteLearner" // let a learner become a voter

	opV3AuthChange op = "flatAuthChange" // like opAuthChange, for V3Auth
	opV3AuthSeed   op = "flatAuthSeed"   // like opAuthSeed, for V3AuthSeed

	opRenumber op = "renumber" // set FirstNumber, unless the table has one
)

// format returns the format of the command's entry.
func (c *command) format() int {
	if c.Unified || c.V3Auth != nil && c.V3Auth.Op.SetsUnified() || c.V3AuthSeed != nil && c.V3AuthSeed.Unified {
		return formats.MetaRenumbered
	}
	switch c.Op {
	case opRaise, opAddGroup, opAddLearner, opPromote, opV3AuthChange, opV3AuthSeed:
		return formats.MetaVersioned
	case opRenumber:
		return formats.MetaRenumbered
	}
	return formats.MetaPlain
}

// encode sets the format of the command, and returns its log entry.
func (c *command) encode() ([]byte, error) {
	c.Format.Format = c.format()
	data, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	return data, nil
}

// decodeCommand reads a log entry. Its error wraps strictjson.ErrNotUnderstood.
func decodeCommand(data []byte) (*command, error) {
	cmd := new(command)
	if err := strictjson.DecodeFormat(data, cmd, newestFormat); err != nil {
		return nil, err
	}
	if err := cmd.checkOp(); err != nil {
		return nil, strictjson.NotUnderstood(err)
	}
	return cmd, nil
}

func (c *command) checkOp() error {
	switch c.Op {
	case opPublish, opAdd, opRemove, opUpdate, opClaim, opReached, opAuthSeen, opAuthSeed, opAddLearner, opPromote, opV3AuthSeed, opRenumber:
		return nil
	case opRaise, opAddGroup:
		return formats.CheckCluster(c.Version)
	case opAuthChange:
		if c.Auth == nil {
			return errors.New("a change of users and roles is empty")
		}
		switch c.Auth.Op {
		case v2auth.OpEnable, v2auth.OpDisable, v2auth.OpCreateUser, v2auth.OpPutUser, v2auth.OpUpdateUser, v2auth.OpDeleteUser,
			v2auth.OpCreateRole, v2auth.OpUpdateRole, v2auth.OpDeleteRole:
			return nil
		}
		return fmt.Errorf("the operation %q on users and roles is unknown", c.Auth.Op)
	case opV3AuthChange:
		if c.V3Auth == nil {
			return errors.New("a change of users and roles is empty")
		}
		if !c.V3Auth.Op.Known() {
			return fmt.Errorf("the operation %q on users and roles is unknown", c.V3Auth.Op)
		}
		return nil
	}
	return fmt.Errorf("the operation %q is unknown", c.Op)
}

// CheckCommand validates an entry that another member proposes to the meta group, before it enters
// the log. There, an entry that cannot be decoded would stop every member. So would a group of an
// unknown kind.
func CheckCommand(data []byte) error {
	cmd, err := decodeCommand(data)
	if err == nil && (cmd.Op == opAdd || cmd.Op == opAddLearner || cmd.Op == opUpdate) {
		_, err = ParsePeerURLs(cmd.PeerURLs)
	}
	if err == nil && cmd.Op == opAddGroup && cmd.Kind != groupid.V3Kind {
		err = fmt.Errorf("the kind of group %q is unknown", cmd.Kind)
	}
	return err
}

// status says whether a command was applied, or why it was rejected.
type status uint64

const (
	done status = iota + 1
	noMember
	memberRemoved
	peerURLTaken
	idTaken
	changePending
	unsafeChange
	otherInstance
	rolledBack
	authOutdated
	promiseMissing
	versionTooLow
	learnersUnsupported
	tooManyLearners
	notLearner
	learnerNotReady
)

// result is the state machine's response to a command.
type result struct {
	status status
	change uint64 // the change to wait for, 0 if there is none
	reason string
}

func (r result) encode() sm.Result {
	data := binary.LittleEndian.AppendUint64(nil, r.change)
	return sm.Result{Value: uint64(r.status), Data: append(data, r.reason...)}
}

func decodeResult(r sm.Result) (result, error) {
	if len(r.Data) < 8 {
		return result{}, fmt.Errorf("cluster: a result of %d bytes from the meta group", len(r.Data))
	}
	return result{
		status: status(r.Value),
		change: binary.LittleEndian.Uint64(r.Data),
		reason: string(r.Data[8:]),
	}, nil
}

// err returns nil if the command was applied, and otherwise the error for its status.
func (r result) err() error {
	switch r.status {
	case done:
		return nil
	case noMember:
		return ErrNoMember
	case memberRemoved:
		return ErrMemberRemoved
	case peerURLTaken:
		return ErrPeerURLExists
	case idTaken:
		return ErrIDExists
	case otherInstance:
		return ErrOtherInstance
	case rolledBack:
		return ErrRolledBack
	case authOutdated:
		return ErrAuthOutdated
	case promiseMissing:
		return fmt.Errorf("cluster: member %s has not promised the version since its last start", r.reason)
	case versionTooLow:
		return errors.New("cluster: " + r.reason)
	case learnersUnsupported:
		return ErrLearnersUnsupported
	case tooManyLearners:
		return ErrTooManyLearners
	case notLearner:
		return ErrNotLearner
	case learnerNotReady:
		return ErrLearnerNotReady
	case unsafeChange:
		return &UnsafeChangeError{Reason: r.reason}
	case changePending:
		return fmt.Errorf("%w: %s; try again when it is done", ErrChangePending, r.reason)
	}
	return fmt.Errorf("cluster: the meta group answered %d, which this version does not know", r.status)
}
