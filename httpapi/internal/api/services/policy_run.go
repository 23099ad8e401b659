package services

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

const (
	// While the services are protected, Run looks for excluded instances every checkInterval. The pause is at least
	// checkFactor times as long as the search, which bounds its share of a processor.
	checkInterval = 2 * time.Second
	checkFactor   = 200

	// warnInterval is the time between two warnings. Anybody can cause them.
	warnInterval = 10 * time.Minute
)

// Run adds service.MarkerRole after v3's first instance with a lease, and logs instances that are left out, until ctx
// ends. Neither can wait for a reader, since there may be none. Run sleeps while both APIs are equally guarded.
func (p *Policy) Run(ctx context.Context, log zerolog.Logger) {
	defer p.guard.OnChange(p.wake.Wake)()
	defer p.reset()
	var nextSearch time.Time
	for ctx.Err() == nil {
		r := allRights(p.guard)
		if r.excludedAPI() != service.V2 {
			p.reset()
		}
		var again <-chan time.Time
		if r.excludedAPI() != "" {
			again = time.After(checkInterval)
		}
		if r = p.relax(ctx, r); r.excludedAPI() != "" {
			p.mark(ctx, log)
			if !time.Now().Before(nextSearch) {
				nextSearch = p.warnOfExcluded(ctx, r, log)
			}
		}
		select {
		case <-p.wake:
		case <-again:
		case <-ctx.Done():
		}
	}
}

func (p *Policy) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopWatching()
}

// mark adds service.MarkerRole if it is due. It fails if another member was faster or there is no quorum; Run then looks again.
func (p *Policy) mark(ctx context.Context, log zerolog.Logger) {
	p.mu.Lock()
	key := p.leased
	p.mu.Unlock()
	if key == "" {
		return
	}
	if _, err := p.guard.Users().ChangeFlatAuth(ctx, &v3auth.Command{Op: v3auth.OpAddRole, Role: service.MarkerRole}, nil); err == nil {
		log.Info().Str("role", service.MarkerRole).Str("key", key).Msg("added a v3 role to record that the cluster keeps services in v3")
	}
}

// warnOfExcluded logs the first service of which r leaves out an instance, and returns the time of the next search.
func (p *Policy) warnOfExcluded(ctx context.Context, r Rights, log zerolog.Logger) time.Time {
	begun := time.Now()
	var name string // also "" after a failure, which the next search makes up for
	if r.excludedAPI() == service.V3 {
		if key, _ := findV3(ctx, p.source, v3Key.isInstance); key != "" {
			name, _, _ = allOfV3.splitV3(key)
		}
	} else {
		name, _ = findV2(ctx, p.source, 2, func(n *store.Node) bool { return !n.Dir && r.unguarded(n.Key) })
	}
	if name == "" {
		return begun.Add(checkFactor * time.Since(begun))
	}
	log.Warn().Str("api", r.excludedAPI()).Str("service", name).Str("reason", r.exclusion().Explanation()).
		Msg("instances that anybody may write are left out of the services")
	return begun.Add(warnInterval)
}
