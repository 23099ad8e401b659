package admin

import (
	"net/http"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// showEnabled serves GET /v2/auth/enable. It reads the local table, so it works without a quorum.
func (s *Server) showEnabled(w http.ResponseWriter, r *http.Request) error {
	table, _ := s.backend.LocalAuth()
	reply.JSON(w, http.StatusOK, map[string]bool{"enabled": table.Enabled || s.actsOnV3(r)}, "\n")
	return nil
}

func (s *Server) enableAuth(_ http.ResponseWriter, r *http.Request) error {
	guest := s.config.AuthGuest
	if s.config.Guard.V2ClosedToGuests() { // enabling auth must not open them
		guest = "none"
	}
	_, after, err := s.changeAuth(r, &auth.Command{Op: auth.OpEnable, Grant: guestPermissions(guest)})
	if after != nil && !s.actsOnV3(r) {
		s.warnOfOpenGuest(after)
	}
	return err
}

func (s *Server) disableAuth(_ http.ResponseWriter, r *http.Request) error {
	_, _, err := s.changeAuth(r, &auth.Command{Op: auth.OpDisable})
	return err
}

// guestPermissions returns the permissions for a value of Config.AuthGuest.
func guestPermissions(setting string) auth.Permissions {
	switch setting {
	case "", "all":
		return auth.Everything()
	case "read":
		return auth.Permissions{Read: auth.Everything().Read, Write: []string{}}
	}
	return auth.Permissions{Read: []string{}, Write: []string{}}
}

// checkGuestKeepsLock rejects enabling auth if a role guest from earlier days would open all the keys that
// v3's auth keeps from guests.
func (s *Server) checkGuestKeepsLock() error {
	table, _ := s.backend.LocalAuth()
	guest := (&auth.Table{Enabled: true, Roles: table.Roles}).Grant(auth.Caller{})
	if s.config.Guard.V2ClosedToGuests() && (guest.Reads(store.Key{}).Below || guest.Writes(store.Key{}).Below) {
		return &auth.Error{Kind: auth.Conflict, Text: "The role guest would open to everybody the keys that are closed to guests now, because auth is enabled " +
			"in the v3 API. Revoke /* from it or delete it, then enable auth."}
	}
	return nil
}
