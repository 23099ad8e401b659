package httpapi

import (
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/longpoll"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/store"
)

// certificateName returns the subject of the client's verified certificate, or "".
func certificateName(r *http.Request) string {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return ""
	}
	return clip(r.TLS.VerifiedChains[0][0].Subject.String(), maxAuditText)
}

// sender returns a function that adds to a log line where r came from.
func sender(r *http.Request) func(*zerolog.Event) {
	return func(line *zerolog.Event) {
		line.Str("client", r.RemoteAddr)
		if from := forwardedFor(r); from != "" {
			line.Str("forwardedFor", clip(from, maxAuditText))
		}
		if name := certificateName(r); name != "" {
			line.Str("certificate", name)
		}
	}
}

// logRefusedLogin logs a wrong password or a throttled attempt. Lines are limited per cause, address
// and user, so that one client with an old password does not hide another that guesses.
func (s *Server) logRefusedLogin(w http.ResponseWriter, r *http.Request, err error) {
	throttled := errors.Is(err, password.ErrThrottled)
	if !throttled && !errors.Is(err, password.ErrWrong) || longpoll.IsTrial(w) { // a refused trial is served again
		return
	}
	name, _, _ := r.BasicAuth()
	if table, _ := s.backend.LocalAuth(); table.Users[name].Hash == "" {
		name = "" // an unknown name may be a password that was typed in the wrong place
	}
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // "" for a Unix socket
	switch n, log := s.refusedLogins.Add(strings.Join([]string{err.Error(), host, name}, "\n")); {
	case log && throttled:
		s.log.Warn().Func(sender(r)).Str("user", name).Uint("attempts", n).Msg("too many wrong passwords; further attempts are refused for a few seconds")
	case log:
		s.log.Warn().Func(sender(r)).Str("user", name).Uint("attempts", n).Msg("wrong user or password")
	}
}

// describeAuthChange returns what cmd asks for, without the hash of the password.
func describeAuthChange(cmd *auth.Command) *audit.Change {
	return &audit.Change{
		Op: string(cmd.Op), Name: clip(cmd.Name, maxAuditText), NewPassword: cmd.Hash != "",
		GrantRoles: cmd.GrantRoles, RevokeRoles: cmd.RevokeRoles,
		GrantRead: cmd.Grant.Read, GrantWrite: cmd.Grant.Write, RevokeRead: cmd.Revoke.Read, RevokeWrite: cmd.Revoke.Write,
	}
}

// logAuthChange logs a change that was made, and warns if it cannot do what its author meant. etcd
// accepts those changes, so they are not refused.
func (s *Server) logAuthChange(r *http.Request, change *audit.Change) {
	s.log.Info().Func(sender(r)).Str("change", change.Op).Str("name", change.Name).Str("by", userOf(r.Context())).
		Interface("details", change).Msg("users and roles were changed")
	if change.NewPassword && strings.Contains(change.Name, ":") {
		s.log.Warn().Str("name", change.Name).Msg("a user whose name has a colon cannot log in with a password")
	}
	for _, pattern := range slices.Concat(change.GrantRead, change.GrantWrite) {
		if strings.Contains(strings.TrimSuffix(pattern, "*"), "*") {
			s.log.Warn().Str("name", change.Name).Str("pattern", pattern).Msg("a * inside a key pattern is not a wildcard")
			return
		}
	}
}

func (s *Server) warnOfOpenGuest(table *auth.Table) {
	switch guest := table.Grant(auth.Caller{}); {
	case !table.Enabled:
	case guest.Writes(store.Key{}).Below:
		s.log.Warn().Msg("auth is enabled, but the role guest lets everybody write every key; revoke /* from it")
	case guest.Reads(store.Key{}).Below:
		s.log.Warn().Msg("auth is enabled, but the role guest lets everybody read every key")
	}
}
