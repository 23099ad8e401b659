package admin

import (
	"errors"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// showEnabled serves GET /v2/auth/enable. It reads the local table, so it works without a quorum.
func (s *Server) showEnabled(w http.ResponseWriter, r *http.Request) error {
	table, _ := s.backend.LocalAuth()
	reply.JSON(w, http.StatusOK, map[string]bool{"enabled": table.Enabled || s.actsOnV3(r)}, "\n")
	return nil
}

func (s *Server) enableAuth(w http.ResponseWriter, r *http.Request) error {
	guest := s.config.AuthGuest
	if s.config.Guard.V2ClosedToGuests() { // enabling auth must not open them
		guest = "none"
	}
	_, after, err := s.changeAuth(r, &v2auth.Command{Op: v2auth.OpEnable, Grant: guestPermissions(guest)})
	switch shared := s.actsOnV3(r); {
	case shared && err == nil:
		// A script for etcd must succeed here.
		s.config.Logger.Warn().
			Msg("auth was already enabled, and nothing was separated: the users have their permissions on the keys of both v2 and v3")
		reply.Message(w, http.StatusOK, "Auth was already enabled, and nothing was separated: the users get v3's keys too. For separate users, see docs/v2-or-v3.md.")
	case !shared && after != nil:
		s.warnOfOpenGuest(after)
	}
	return err
}

func (s *Server) disableAuth(_ http.ResponseWriter, r *http.Request) error {
	_, _, err := s.changeAuth(r, &v2auth.Command{Op: v2auth.OpDisable})
	return err
}

// guestPermissions returns the permissions for a value of Config.AuthGuest.
func guestPermissions(setting string) v2auth.Permissions {
	switch setting {
	case "all":
		return v2auth.Everything()
	case "read":
		return v2auth.Permissions{Read: v2auth.Everything().Read, Write: []string{}}
	}
	return v2auth.Permissions{Read: []string{}, Write: []string{}}
}

// acceptClosedGuest returns the users in place of the error of cmd, if cmd has failed only because it revokes /* from
// a guest who has no permissions. Scripts for etcd do that after they enable auth, and have got what they asked for.
func (s *Server) acceptClosedGuest(r *http.Request, cmd *v2auth.Command, failure error) (*v2auth.Table, error) {
	rejection, isRejection := errors.AsType[*v2auth.Error](failure)
	changesNothing := isRejection && rejection.Kind == v2auth.Invalid
	if !changesNothing || !revokesEverythingFromGuest(cmd) {
		return nil, failure
	}
	table, err := s.usersOf(r)
	if err != nil {
		return nil, err
	}
	if !unified.Visible(table.Roles[v2auth.Guest]).IsEmpty() {
		return nil, failure
	}
	return table, nil
}

func revokesEverythingFromGuest(cmd *v2auth.Command) bool {
	isOther := func(pattern string) bool { return pattern != "/*" }
	isRevocation := cmd.Op == v2auth.OpUpdateRole && cmd.Grant.IsEmpty()
	return isRevocation && cmd.Name == v2auth.Guest && !slices.ContainsFunc(slices.Concat(cmd.Revoke.Read, cmd.Revoke.Write), isOther)
}

// checkGuestKeepsLock rejects enabling auth if a role guest from earlier days would open all the keys that
// v3's auth keeps from guests.
func (s *Server) checkGuestKeepsLock() error {
	table, _ := s.backend.LocalAuth()
	guest := (&v2auth.Table{Enabled: true, Roles: table.Roles}).Grant(v2auth.Caller{})
	if s.config.Guard.V2ClosedToGuests() && (guest.Reads(store.Key{}).Below || guest.Writes(store.Key{}).Below) {
		return &v2auth.Error{Kind: v2auth.Conflict, Text: "The role guest would open to everybody the keys that are closed to guests now, because auth is enabled " +
			"in the v3 API. Revoke /* from it or delete it, then enable auth."}
	}
	return nil
}
