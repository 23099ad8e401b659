package upgrade

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// Reason says why the cluster's version waits for a member. The values appear in the API.
type Reason string

// The values of Reason.
const (
	OlderBinary Reason = "older-binary" // its binary does not support the version
	Held        Reason = "held"         // its --max-cluster-version is lower
	Unreachable Reason = "unreachable"  // it does not respond, so nobody knows what it will run next
	Starting    Reason = "starting"     // it has not caught up since it started
)

// Wait names a member that keeps the cluster's version from rising.
type Wait struct {
	ID     uint64
	Name   string
	Reason Reason
}

// response is what one member has said in a round.
type response struct {
	peer.Release // zero if it has not responded
	id, boots    uint64
	name         string
	published    bool // the table has the start of the process that responded
}

// responses has a response for every member that may have data, and for every initial member that responds, by
// ascending id.
type responses []response

// ask asks all members at once. The transport limits the time.
func (u *Upgrader) ask(ctx context.Context, table *membership.Table) responses {
	m := u.cfg.Members
	var all responses
	for _, id := range slices.Sorted(maps.Keys(table.Members)) {
		if r := table.Members[id]; r.MayHaveData() || r.IsInitialMember() {
			all = append(all, response{id: id, name: m.Directory.NameOf(id)})
		}
	}
	var wg sync.WaitGroup
	for i := range all {
		a := &all[i]
		wg.Go(func() {
			if a.id == m.Identity.MemberID {
				a.Release, a.boots = u.Release(), m.Identity.Boots
			} else if claim, err := m.Transport.Ask(ctx, a.id); err == nil {
				a.Release, a.boots = claim.Release, claim.Boots
			}
			a.published = a.boots != 0 && a.boots == table.Members[a.id].Boots
		})
	}
	wg.Wait()
	return slices.DeleteFunc(all, func(a response) bool {
		r := table.Members[a.id]
		return a.Supported == 0 && !r.MayHaveData()
	})
}

// offered returns the newest version that all members offer, or 0 if one is down or starting.
func (all responses) offered() int {
	version := math.MaxInt
	for _, a := range all {
		if !a.published {
			return 0
		}
		version = min(version, a.Offered)
	}
	return version
}

// promises returns the boot counts of the members, if all have promised a version.
func (all responses) promises(version int) (boots map[uint64]uint64, ok bool) {
	boots = make(map[uint64]uint64, len(all))
	for _, a := range all {
		if !a.published || a.Promised < version {
			return nil, false
		}
		boots[a.id] = a.boots
	}
	return boots, true
}

// waits lists the members that do not offer a version.
func (all responses) waits(version int) (waits []Wait) {
	for _, a := range all {
		w := Wait{ID: a.id, Name: a.name}
		switch {
		case a.Supported == 0:
			w.Reason = Unreachable
		case a.Supported < version:
			w.Reason = OlderBinary
		case a.Offered < version:
			w.Reason = Held
		case !a.published:
			w.Reason = Starting
		default:
			continue
		}
		waits = append(waits, w)
	}
	return waits
}
