package tlsconn

import (
	"math/bits"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/util/tlserror"
)

// update is a source that has been read and is not in use yet.
type update struct {
	*source
	apply change
}

// Reload reads the files that have changed, or all of them if force is set, and renews a
// generated certificate that is due at now. A file that cannot be read, or with which the other
// side would reject this process, is logged once and tried again at each call; what it held before
// stays in use.
func (c *Credentials) Reload(now time.Time, force bool) {
	c.renewIssued(now)
	var pending []update
	for _, s := range c.sources {
		if !force && !s.isStale(c.current.Load(), now) {
			continue
		}
		if apply, err := s.load(c.current.Load(), now); err != nil {
			c.reject(s, err, force)
		} else {
			pending = append(pending, update{s, apply})
		}
	}
	for accepted := c.acceptable(pending, now); accepted != nil; accepted = c.acceptable(pending, now) {
		c.accept(accepted, now)
		pending = slices.DeleteFunc(pending, func(u update) bool {
			return slices.ContainsFunc(accepted, func(a update) bool { return a.source == u.source })
		})
	}
	for _, u := range pending {
		next := c.with(u)
		if err := c.checkReplacement(next, now); err != nil {
			c.reject(u.source, err, force)
		} else {
			c.accept([]update{u}, now) // a server has shown another certificate meanwhile
		}
		c.revokeOthers(next)
	}
	c.rejected.Store(slices.ContainsFunc(c.sources, func(s *source) bool { return s.failure != "" }))
	c.warnOfExpiry(now)
}

// Refused reports whether the last Reload has left a file unused.
func (c *Credentials) Refused() bool { return c.rejected.Load() }

// with returns the current material with the updates applied.
func (c *Credentials) with(updates ...update) *material {
	next := *c.current.Load()
	for _, u := range updates {
		u.apply(&next)
	}
	return &next
}

// acceptable returns a largest set of the updates, which are five at most, that can be used, or
// nil. A certificate and its new CA may work only together, while a bad certificate must not hold
// up a revocation list.
func (c *Credentials) acceptable(pending []update, now time.Time) (best []update) {
	for members := uint(1)<<len(pending) - 1; members > 0; members-- {
		if bits.OnesCount(members) <= len(best) {
			continue
		}
		var set []update
		for i, u := range pending {
			if members>>i&1 == 1 {
				set = append(set, u)
			}
		}
		if c.checkReplacement(c.with(set...), now) == nil {
			best = set
		}
	}
	return best
}

func (c *Credentials) accept(updates []update, now time.Time) {
	old, next := c.current.Load(), c.with(updates...)
	c.use(next)
	for _, u := range updates {
		u.failure = ""
		c.config.Logger.Info().Strs("files", u.paths).Msg("TLS files were reloaded")
	}
	c.warnOfFaults(old, next, now)
	for _, r := range c.config.roles() {
		was, is := r.pair(old), r.pair(next)
		if is.Leaf.Issuer.String() != was.Leaf.Issuer.String() && c.verify(r, is.chain, old, now) != nil {
			c.config.Logger.Warn().Str("certificate", tlserror.Describe(is.Leaf)).Stringer("former-issuer", was.Leaf.Issuer).
				Msg("a reloaded certificate is from another CA, which the other side must trust")
			break
		}
	}
}

func (c *Credentials) reject(s *source, err error, force bool) {
	if force || s.failure != err.Error() {
		c.config.Logger.Error().Err(s.blame(err)).Msg("a TLS file cannot be used; what it held before stays in use")
	}
	s.failure = err.Error()
}
