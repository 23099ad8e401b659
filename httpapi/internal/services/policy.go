package services

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/v3auth"
	"github.com/witan-kv/witan/internal/v3kv"
	"github.com/witan-kv/witan/internal/wakeup"
	"github.com/witan-kv/witan/store"
)

// Policy decides whether keys that anybody may write are instances, while the other API's keys need a user
// (docs/services.md, "When one API is open"). They are, unless the cluster keeps services in the guarded API.
//
// Invariant: the evidence for that is replicated, outlasts the instances, and cannot be changed through the open
// API. If it cannot be read, the services are protected.
//
// A member has one Policy. It is safe for concurrent use.
type Policy struct {
	source Source
	guard  *access.Guard
	wake   wakeup.Signal // of Run

	mu sync.Mutex

	// Whether the roles in these tables are evidence. There can be thousands of roles.
	v2               *auth.Table
	v3               *v3auth.Table
	v2Roles, v3Roles bool

	// While v2 is open and v3's roles are no evidence, watcher waits for v3's first instance.
	watcher     v3kv.Watcher
	sawInstance bool // protects the services until Run has added service.MarkerRole
}

// NewPolicy returns the Policy of a member. The caller must start Run.
func NewPolicy(src Source, guard *access.Guard) *Policy {
	return &Policy{source: src, guard: guard, wake: wakeup.New()}
}

// RightsOf returns the rights of a reader who has the grant. It needs no quorum.
func (p *Policy) RightsOf(ctx context.Context, g access.Grant) Rights {
	return p.relax(ctx, strictRights(p.guard, g.Grant, g.V3()))
}

// relax lets the open API's keys count, unless the services are protected.
func (p *Policy) relax(ctx context.Context, r Rights) Rights {
	ctx = context.WithoutCancel(ctx) // the reads are local, and the end of a long poll must not change the rights
	if api := r.excludedAPI(); api == service.V2 && !p.keptInV3(ctx) || api == service.V3 && !p.keptInV2(ctx) {
		r.open, r.guests = "", auth.Grant{}
	}
	return r
}

// keptInV2 reports whether a v2 role is meant to register instances, or v2 has the directory of a service.
func (p *Policy) keptInV2(ctx context.Context) bool {
	p.mu.Lock()
	p.readRoles()
	byRole := p.v2Roles
	p.mu.Unlock()
	if byRole {
		return true
	}
	name, err := findV2(ctx, p.source, 1, func(n *store.Node) bool { return n.Dir })
	return name != "" || err != nil
}

// keptInV3 reports whether a v3 role is meant to register instances, or v3 has had an instance.
func (p *Policy) keptInV3(ctx context.Context) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.readRoles(); p.v3Roles {
		p.stopWatching()
		return true
	}
	if !p.sawInstance {
		saw, err := p.pollV3(ctx)
		if !saw && err == nil {
			return false
		}
		p.stopWatching()
		if p.sawInstance = saw; saw {
			p.wake.Wake()
		}
	}
	return true
}

// pollV3 reports whether v3 has got an instance. It reads the keys only when it needs a new watcher. The caller holds mu.
func (p *Policy) pollV3(ctx context.Context) (bool, error) {
	if p.watcher != nil {
		if events, err := p.watcher.Poll(nil, math.MaxInt64, p.wake); err == nil {
			return slices.ContainsFunc(events, func(e *mvccpb.Event) bool {
				return e.Type == mvccpb.PUT && v3ServiceOf(string(e.Kv.Key), e.Kv.Value, e.Kv.Lease) != ""
			}), nil
		}
		p.stopWatching()
	}
	space, _, err := openV3(ctx, p.source, allOfV3)
	if space == nil || err != nil {
		return false, err
	}
	key, end := allOfV3.v3Keys()
	watcher, err := space.Watch(&pb.WatchCreateRequest{Key: key, RangeEnd: end})
	if err != nil {
		return false, err
	}
	name, err := findV3(ctx, p.source)
	if p.watcher = watcher; err == nil {
		p.wake.Wake() // a watcher wakes Run only after its first Poll
	}
	return name != "", err
}

// stopWatching forgets v3's instances. The caller holds mu.
func (p *Policy) stopWatching() {
	if p.watcher != nil {
		p.watcher.Close()
	}
	p.watcher, p.sawInstance = nil, false
}

// readRoles updates v2Roles and v3Roles. Only permissions to write count, because DNS and Prometheus are told to read
// /services/ wherever the instances are. The caller holds mu.
func (p *Policy) readRoles() {
	v2, v3, _ := p.guard.V3Users().LocalAuthTables()
	if v2 == p.v2 && v3 == p.v3 {
		return
	}
	p.v2, p.v3, p.v2Roles, p.v3Roles = v2, v3, false, false
	for name, role := range v2.Roles {
		p.v2Roles = p.v2Roles || name != auth.Guest && slices.ContainsFunc(role.Write, func(pattern string) bool {
			return namesInstances(strings.TrimSuffix(pattern, "*"))
		})
	}
	for name, role := range v3.Roles {
		p.v3Roles = p.v3Roles || name == service.MarkerRole || slices.ContainsFunc(role.Permissions, func(granted v3auth.Permission) bool {
			return granted.Write && namesInstances(string(granted.Key))
		})
	}
}

// namesInstances reports whether a permission that begins at key is for all services or for one. A wider
// permission says nothing about services, and a narrower one, such as /services/web/config/, may be for settings.
func namesInstances(key string) bool {
	rest, below := strings.CutPrefix(key, v3Root)
	_, id, _ := strings.Cut(rest, "/")
	return key == service.Dir || below && id == ""
}
