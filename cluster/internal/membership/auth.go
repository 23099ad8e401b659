package membership

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/witan-kv/witan/cluster/auth"
)

// keptAuthNonces is the number of auth changes for which a repeated proposal is recognized. An
// older change is not applied twice either, because its version is out of date.
const keptAuthNonces = 256

// noAuth is the auth table of a cluster that has never had users or roles.
var noAuth = new(auth.Table)

func (t *Table) auth() *auth.Table {
	if t.Auth == nil {
		return noAuth
	}
	return t.Auth
}

// changeAuth is a compare-and-swap on the version, so that a repeated or delayed proposal cannot
// grant a permission that was revoked since.
func (t *Table) changeAuth(cmd *command) result {
	switch {
	case slices.Contains(t.AuthNonces, cmd.Nonce):
		return result{status: done}
	case cmd.AuthVersion != t.auth().Version:
		return result{status: authOutdated}
	}
	next, err := t.auth().Apply(cmd.Auth)
	if err != nil {
		return result{status: authOutdated} // a proposer tries its command first, so it had another table
	}
	t.Auth = next
	t.AuthNonces = append([]uint64{cmd.Nonce}, t.AuthNonces[:min(len(t.AuthNonces), keptAuthNonces-1)]...)
	return result{status: done}
}

func (t *Table) confirmAuth(cmd *command) result {
	if r, ok := t.Members[cmd.ID]; ok {
		r.AuthSeen = max(r.AuthSeen, min(cmd.AuthVersion, t.auth().Version))
		t.Members[cmd.ID] = r
	}
	return result{status: done}
}

// seedAuth installs the first seed and ignores the rest. All founders propose the same one.
func (t *Table) seedAuth(cmd *command) result {
	if t.Auth == nil {
		t.Auth = cmd.AuthSeed
	}
	return result{status: done}
}

// Auth returns this replica's users and roles, which may be stale. It takes no lock.
func (s *State) Auth() *auth.Table { return s.auth.Load() }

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

// ChangeAuth applies cmd to the users and roles if they still have the given version, and returns
// ErrAuthOutdated otherwise. The caller must have checked that cmd succeeds on that version.
func (m *Manager) ChangeAuth(ctx context.Context, version uint64, cmd *auth.Command) error {
	_, err := m.propose(ctx, &command{Op: opAuthChange, Nonce: rand.Uint64(), AuthVersion: version, Auth: cmd})
	return err
}

// ConfirmAuth records that this member enforces a version of the users and roles.
func (m *Manager) ConfirmAuth(ctx context.Context, version uint64) error {
	_, err := m.propose(ctx, &command{Op: opAuthSeen, ID: m.Identity.MemberID, AuthVersion: version})
	return err
}

// SeedAuth sets the users and roles of a cluster that has never had any. Otherwise it has no effect.
func (m *Manager) SeedAuth(ctx context.Context, seed *auth.Table) error {
	_, err := m.propose(ctx, &command{Op: opAuthSeed, AuthSeed: seed})
	return err
}
