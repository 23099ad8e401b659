package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/formats"
)

// keptAuthNonces is the number of auth changes for which a repeated proposal is recognized. An
// older change is not applied twice either, because its version is out of date.
const keptAuthNonces = 256

// AuthTables holds the users and roles of both APIs at one point of the log. Neither table is nil.
// Members send it to each other as JSON, so the names in the tags must stay.
type AuthTables struct {
	V2 *v2auth.Table `json:"Tree"`
	V3 *v3auth.Table `json:"Flat"`
}

// noAuth is the AuthTables of a cluster that has never had users or roles.
var noAuth = AuthTables{new(v2auth.Table), new(v3auth.Table)}

// Version rises with each change of either table, so one compare-and-swap and one confirmation cover
// both. Below cluster version 2 it is the version of V2.
func (a AuthTables) Version() uint64 { return a.V2.Version + a.V3.Version }

// Enabled reports whether either API has auth enabled.
func (a AuthTables) Enabled() bool { return a.V2.Enabled || a.V3.Enabled }

func (t *Table) auth() AuthTables {
	return AuthTables{cmp.Or(t.Auth, noAuth.V2), cmp.Or(t.V3Auth, noAuth.V3)}
}

// changeAuth is a compare-and-swap on the version, so that a repeated or delayed proposal cannot
// grant a permission that was revoked since.
func (t *Table) changeAuth(cmd *command) result {
	switch {
	case slices.Contains(t.AuthNonces, cmd.Nonce):
		return result{status: done}
	case cmd.AuthVersion != t.auth().Version():
		return result{status: authOutdated}
	}
	if err := t.applyAuth(cmd); err != nil {
		return result{status: authOutdated} // a proposer tries its command first, so it had another table
	}
	t.AuthNonces = append([]uint64{cmd.Nonce}, t.AuthNonces[:min(len(t.AuthNonces), keptAuthNonces-1)]...)
	return result{status: done}
}

// applyAuth applies a change to the table of its API.
func (t *Table) applyAuth(cmd *command) error {
	if cmd.Op == opV3AuthChange {
		next, err := t.auth().V3.Apply(cmd.V3Auth)
		t.V3Auth = cmp.Or(next, t.V3Auth)
		return err
	}
	next, err := t.auth().V2.Apply(cmd.Auth)
	t.Auth = cmp.Or(next, t.Auth)
	return err
}

func (t *Table) confirmAuth(cmd *command) result {
	if r, ok := t.Members[cmd.ID]; ok {
		r.AuthSeen = max(r.AuthSeen, min(cmd.AuthVersion, t.auth().Version()))
		t.Members[cmd.ID] = r
	}
	return result{status: done}
}

// seedAuth installs the first seed and ignores the rest. All initial members propose the same one.
func (t *Table) seedAuth(cmd *command) result {
	if t.Auth == nil {
		t.Auth = cmd.AuthSeed
	}
	return result{status: done}
}

// applyV3Auth changes or seeds the table of the v3 API. The initial members' seeds differ in the key for
// tokens, and the first one counts.
func (t *Table) applyV3Auth(cmd *command) result {
	switch {
	case t.ClusterVersion() < formats.ClusterGroups:
		return result{status: versionTooLow, reason: fmt.Sprintf("users of the v3 API need cluster version %d", formats.ClusterGroups)}
	case cmd.Op == opV3AuthChange:
		return t.changeAuth(cmd)
	}
	t.V3Auth = cmp.Or(t.V3Auth, cmd.V3AuthSeed)
	return result{status: done}
}

// Auth returns this replica's users and roles, which may be stale. It takes no lock.
func (s *State) Auth() AuthTables { return *s.auth.Load() }

// AuthUnconfirmed returns the sorted names of the started members that have not confirmed an auth
// version, and a channel that is closed when the table changes.
func (s *State) AuthUnconfirmed(version uint64) (names []string, changed <-chan struct{}) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, r := range s.table.Members {
		if r.Started() && r.AuthSeen < version {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return names, s.changed
}

// ChangeAuth applies cmd to v2's users and roles if the AuthTables still have the given version, and
// returns ErrAuthOutdated otherwise. The caller must have checked that cmd succeeds on that version.
func (m *Manager) ChangeAuth(ctx context.Context, version uint64, cmd *v2auth.Command) error {
	_, err := m.propose(ctx, &command{Op: opAuthChange, Nonce: rand.Uint64(), AuthVersion: version, Auth: cmd})
	return err
}

// ChangeV3Auth is ChangeAuth for the v3 API. The caller must have seen cluster version 2, because
// older members do not know the command.
func (m *Manager) ChangeV3Auth(ctx context.Context, version uint64, cmd *v3auth.Command) error {
	if cmd.Op.SetsUnified() && m.State.ClusterVersion() < formats.ClusterContinuity {
		return v3auth.ErrCannotUnify // older members do not know the operation
	}
	_, err := m.propose(ctx, &command{Op: opV3AuthChange, Nonce: rand.Uint64(), AuthVersion: version, V3Auth: cmd})
	return err
}

// ConfirmAuth records that this member enforces a version of the users and roles.
func (m *Manager) ConfirmAuth(ctx context.Context, version uint64) error {
	_, err := m.propose(ctx, &command{Op: opAuthSeen, ID: m.Identity.MemberID, AuthVersion: version})
	return err
}

// SeedAuth sets v2's users and roles in a cluster that has never had any. Otherwise it has no effect.
func (m *Manager) SeedAuth(ctx context.Context, seed *v2auth.Table) error {
	_, err := m.propose(ctx, &command{Op: opAuthSeed, AuthSeed: seed})
	return err
}

// SeedV3Auth is SeedAuth for the v3 API. The cluster must have begun at version 2. A seed may have
// megabytes, and each copy would delay the first. So it is sent once, and any initial member's seed ends the wait.
func (m *Manager) SeedV3Auth(ctx context.Context, seed *v3auth.Table) error {
	ctx, cancel := context.WithTimeoutCause(ctx, m.MetaGroup.Timeout, replica.ErrTimeout)
	defer cancel()
	seeded := func() bool { return m.State.Auth().V3 != noAuth.V3 }
	if seeded() {
		return nil
	}
	data, err := (&command{Op: opV3AuthSeed, V3AuthSeed: seed}).encode()
	if err != nil {
		return err
	}
	if res, err := proposeOnce(ctx, m.MetaGroup, data); !errors.Is(err, replica.ErrRetry) {
		return cmp.Or(err, res.err())
	}
	for changed := m.State.Changed(); !seeded(); changed = m.State.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
