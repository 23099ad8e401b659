package admin

import (
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/store"
)

// describeAuthChange returns what cmd asks for, without the hash of the password.
func describeAuthChange(cmd *v2auth.Command) *audit.Change {
	return &audit.Change{
		Op: string(cmd.Op), Name: access.Clip(cmd.Name), NewPassword: cmd.Hash != "",
		GrantRoles: cmd.GrantRoles, RevokeRoles: cmd.RevokeRoles,
		GrantRead: cmd.Grant.Read, GrantWrite: cmd.Grant.Write, RevokeRead: cmd.Revoke.Read, RevokeWrite: cmd.Revoke.Write,
	}
}

// logAuthChange logs a change that was made, and warns if it cannot do what its author meant. etcd
// accepts those changes, so they are not rejected.
func (s *Server) logAuthChange(r *http.Request, change *audit.Change) {
	s.config.Logger.Info().Func(access.Sender(r)).Str("change", change.Op).Str("name", change.Name).Str("by", access.UserOf(r.Context())).
		Interface("details", change).Msg("users and roles were changed")
	if change.NewPassword && strings.Contains(change.Name, ":") {
		s.config.Logger.Warn().Str("name", change.Name).Msg("a user whose name has a colon cannot log in with a password")
	}
	for _, pattern := range slices.Concat(change.GrantRead, change.GrantWrite) {
		if strings.Contains(strings.TrimSuffix(pattern, "*"), "*") {
			s.config.Logger.Warn().Str("name", change.Name).Str("pattern", pattern).Msg("a * inside a key pattern is not a wildcard")
			return
		}
	}
}

func (s *Server) warnOfOpenGuest(table *v2auth.Table) {
	switch guest := table.Grant(v2auth.Caller{}); {
	case !table.Enabled:
	case guest.Writes(store.Key{}).Below:
		s.config.Logger.Warn().Msg("auth is enabled, but the role guest lets everybody write every key; revoke /* from it")
	case guest.Reads(store.Key{}).Below:
		s.config.Logger.Warn().Msg("auth is enabled, but the role guest lets everybody read every key")
	}
}
