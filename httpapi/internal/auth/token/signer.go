// Package token issues and verifies the tokens that the v3 API gives for a password (docs/auth.md#tokens).
//
// A token names a user and the version of the table at the login. It is signed, so every member can
// verify it and nothing is stored. It ends when the user, its password or the enabling of auth is newer
// than that version. Time ends it too: see simple.go and jwt.go for the two kinds.
package token

import (
	"cmp"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/origin"
)

// maxTokenBytes is the length above which a token is not looked at.
const maxTokenBytes = 16 << 10

// claims is what a token with a good signature says.
type claims struct {
	user    string
	version uint64    // of the table
	expires time.Time // zero if only disuse ends the token, or nothing does
}

// holds reports whether neither the table nor the token's own expiry has ended it.
//
// Enabling auth takes no revision in etcd, so the version just before it holds too. Auth was disabled
// at that version, so no member has issued a token with it. A restored predecessor may have had the same key. Its tokens
// are rejected, because no new password could end them.
func (c *claims) holds(t *v3auth.Table, now time.Time) bool {
	u, exists := t.Users[c.user]
	return exists && t.Enabled && c.version >= u.Since && c.version+1 >= t.Since && !origin.OfPredecessor(c.version, t.Version, now) &&
		(c.expires.IsZero() || now.Before(c.expires))
}

// format is a kind of token.
type format interface {
	sign(t *v3auth.Table, user string, now time.Time) (string, claims, error)
	// parse returns false unless a member that meets the token for the first time may believe it.
	parse(t *v3auth.Table, token string, now time.Time) (claims, bool)
}

// Signer is one member's issuer and verifier of tokens. It is safe for concurrent use.
type Signer struct {
	format format
	idle   time.Duration // the time without use that ends a token; 0 if none does
	epoch  time.Time     // from which entries count their last use, on the monotonic clock
	known  cache
}

// New returns a Signer that knows no token yet.
func New(c Config) *Signer {
	if c.format != nil {
		return &Signer{format: c.format, epoch: time.Now()}
	}
	idle := cmp.Or(c.idle, defaultTTL)
	return &Signer{format: simple{life: max(idle, simpleLife)}, idle: idle, epoch: time.Now()}
}

// Issue returns a token for a user. t must be the table against which the password was checked, so that
// a change of the password during the check ends the token. The error is a gRPC status.
func (s *Signer) Issue(t *v3auth.Table, user string) (string, error) {
	if !t.Enabled {
		return "", rpctypes.ErrGRPCAuthNotEnabled
	}
	if _, exists := t.Users[user]; !exists {
		return "", rpctypes.ErrGRPCAuthFailed
	}
	now := time.Now()
	token, c, err := s.format.sign(t, user, now)
	if err == nil {
		s.known.add(token, newEntry(c, now.Sub(s.epoch)))
	}
	return token, err
}

// Verify returns the user of a token, or ErrGRPCInvalidAuthToken. It counts as a use of the token. It
// checks the signature only the first time, and allocates nothing after that.
func (s *Signer) Verify(t *v3auth.Table, token string) (user string, err error) {
	if len(token) > maxTokenBytes {
		return "", rpctypes.ErrGRPCInvalidAuthToken
	}
	now := time.Now()
	uptime := now.Sub(s.epoch)
	e := s.known.get(token)
	if e == nil {
		c, ok := s.format.parse(t, token, now)
		if !ok {
			return "", rpctypes.ErrGRPCInvalidAuthToken
		}
		e = newEntry(c, uptime)
		s.known.add(token, e)
	}
	if !e.holds(t, now) || s.idle > 0 && uptime-time.Duration(e.lastUse.Load()) > s.idle {
		return "", rpctypes.ErrGRPCInvalidAuthToken
	}
	e.lastUse.Store(int64(uptime))
	return e.user, nil
}
