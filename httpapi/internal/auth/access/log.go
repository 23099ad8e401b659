package access

import (
	"errors"
	"net"
	"net/http"
	"strings"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/internal/auth/password"
)

// certificateName returns the subject of the client's verified certificate, or "".
func certificateName(r *http.Request) string {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return ""
	}
	return Clip(r.TLS.VerifiedChains[0][0].Subject.String())
}

// Sender returns a function that adds to a log line where r came from.
func Sender(r *http.Request) func(*zerolog.Event) {
	return func(line *zerolog.Event) {
		line.Str("client", r.RemoteAddr)
		if from := forwardedFor(r); from != "" {
			line.Str("forwardedFor", Clip(from))
		}
		if name := certificateName(r); name != "" {
			line.Str("certificate", name)
		}
	}
}

// logRejectedLogin logs a wrong password or a throttled attempt. Lines are limited per cause, address
// and user, so that one client with an old password does not hide another that guesses.
func (g *Guard) logRejectedLogin(r *http.Request, name string, err error) {
	throttled := errors.Is(err, password.ErrThrottled)
	if !throttled && !errors.Is(err, password.ErrWrong) {
		return
	}
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // "" for a Unix socket
	switch n, log := g.rejectedLogins.Add(strings.Join([]string{err.Error(), host, name}, "\n")); {
	case log && throttled:
		g.config.Logger.Warn().Func(Sender(r)).Str("user", name).Uint("attempts", n).Msg("too many wrong passwords; further attempts are refused for a few seconds")
	case log:
		g.config.Logger.Warn().Func(Sender(r)).Str("user", name).Uint("attempts", n).Msg("wrong user or password")
	}
}
