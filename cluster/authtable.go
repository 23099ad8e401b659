package cluster

import (
	"errors"
	"slices"

	"github.com/witan-kv/witan/cluster/auth"
)

// The meta group's commands for users and roles.
const (
	opAuthChange metaOp = "authChange" // apply Auth if the table still has AuthVersion
	opAuthSeen   metaOp = "authSeen"   // a member enforces AuthVersion
	opAuthSeed   metaOp = "authSeed"   // begin with AuthSeed, from a backup or a survivor
)

// keptAuthNonces is for how many changes a repeated proposal is recognized. An
// older one is still never applied twice, because its version is out of date.
const keptAuthNonces = 256

// errAuthOutdated says that another change of users and roles came first.
var errAuthOutdated = errors.New("cluster: users and roles were changed meanwhile")

// noAuth is the table of a cluster that has never had users or roles.
var noAuth = new(auth.Table)

func (t *table) auth() *auth.Table {
	if t.Auth == nil {
		return noAuth
	}
	return t.Auth
}

// changeAuth is a compare-and-swap on the version: a proposal that was sent
// twice, or arrives late, cannot grant again what was revoked since.
func (t *table) changeAuth(cmd *metaCommand) (outcome, error) {
	switch {
	case cmd.Auth == nil:
		return outcome{}, errors.New("a change of users and roles is empty")
	case slices.Contains(t.AuthNonces, cmd.Nonce):
		return outcome{verdict: done}, nil
	case cmd.AuthVersion != t.auth().Version:
		return outcome{verdict: authOutdated}, nil
	}
	next, err := t.auth().Apply(cmd.Auth)
	if err != nil {
		return outcome{}, err // no member proposes this: it has tried the command on the same version
	}
	t.Auth = next
	t.AuthNonces = append([]uint64{cmd.Nonce}, t.AuthNonces[:min(len(t.AuthNonces), keptAuthNonces-1)]...)
	return outcome{verdict: done}, nil
}

func (t *table) noteAuthSeen(cmd *metaCommand) outcome {
	if r, ok := t.Members[cmd.ID]; ok {
		r.AuthSeen = max(r.AuthSeen, min(cmd.AuthVersion, t.auth().Version))
		t.Members[cmd.ID] = r
	}
	return outcome{verdict: done}
}

// seedAuth takes the first seed. All founders propose the same one.
func (t *table) seedAuth(cmd *metaCommand) outcome {
	if t.Auth == nil {
		t.Auth = cmd.AuthSeed
	}
	return outcome{verdict: done}
}

// auth returns the users and roles as this replica has them. It takes no lock.
func (m *meta) auth() *auth.Table {
	if t := m.authTable.Load(); t != nil {
		return t
	}
	return noAuth
}

// behindAuth returns the sorted names of the started members that have not
// confirmed a version, and a channel that is closed when the table changes.
func (m *meta) behindAuth(version uint64) (names []string, changed <-chan struct{}) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, r := range m.table.Members {
		if r.started() && r.AuthSeen < version {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return names, m.changed
}
