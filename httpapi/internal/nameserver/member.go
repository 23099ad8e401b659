package nameserver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/services"
	"github.com/witan-kv/witan/internal/service"
)

// memberSource reads a member's own copy of the keys, under its own copy of the users. It never
// needs a quorum: names must resolve most of all while the network is broken.
type memberSource struct {
	keys  services.Source
	guard *access.Guard
	user  string

	// Of the last listing. from is the index after it, or 0 if there is none.
	from     uint64
	readable []string
}

// NewMemberSource returns the Source of a member. An empty user means guests.
func NewMemberSource(keys services.Source, guard *access.Guard, user string) Source {
	return &memberSource{keys: keys, guard: guard, user: user}
}

// Next implements Source.
func (m *memberSource) Next(ctx context.Context) (service.Listing, error) {
	err := m.await(ctx)
	m.from = 0
	if err != nil {
		return service.Listing{}, err
	}
	if m.guard.V2KeysLocked() {
		return service.Listing{}, fmt.Errorf("%w: %s", errRejected, access.KeysLocked(access.V2))
	}
	grant := m.guard.LastKnownGrant(m.user)
	listing, err := services.Read(ctx, m.keys, services.Query{Grant: grant})
	if err != nil {
		return listing, err
	}
	if listing.View == "" {
		return listing, rejectedUser(m.user, "does not exist or may read no service")
	}
	m.from, m.readable = listing.Index+1, grant.Permissions().Read
	return listing, nil
}

// await returns when the keys or the permissions may differ from those of the last listing.
func (m *memberSource) await(ctx context.Context) error {
	if m.from == 0 {
		return nil
	}
	errUsersChanged := errors.New("the users have changed")
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer m.guard.OnChange(func() { cancel(errUsersChanged) })()
	grant := m.guard.LastKnownGrant(m.user) // after OnChange, so that no change falls between them
	if !slices.Equal(grant.Permissions().Read, m.readable) {
		return nil
	}
	if err := services.Await(ctx, m.keys, services.Query{Grant: grant}, m.from); !errors.Is(err, errUsersChanged) {
		return err
	}
	return nil
}
