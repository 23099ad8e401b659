package services

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// Policy decides whether keys that anybody may write are instances, while the other API's keys need a user
// (docs/v2-or-v3.md, "When one API is open"). They are, unless the cluster keeps services in the guarded API.
//
// Invariant: the evidence for that is replicated, and cannot be changed through the open API. If it cannot be read,
// the services are protected. It outlasts an instance that can expire, or a crash would hand the service to anybody.
// A v3 key without a lease goes only when a user deletes it, and may be a setting, so it counts only while it exists.
//
// A member has one Policy. It is safe for concurrent use.
type Policy struct {
	source Source
	guard  *access.Guard
	wake   wakeup.Signal // of Run

	mu sync.Mutex

	// The roles in these tables that are evidence, or "". There can be thousands of roles.
	v2             *v2auth.Table
	v3             *v3auth.Table
	v2Role, v3Role string

	// While v2 is open and v3's roles are no evidence, watcher follows v3's instances until one has a lease.
	watcher  v3kv.Watcher
	unleased string // a key without a lease that resembles an instance, or "" if there is none
	leased   string // the key of an instance with a lease; it protects the services until Run has added service.MarkerRole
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
	switch r.excludedAPI() {
	case service.V2:
		r.evidence = p.keptInV3(ctx)
	case service.V3:
		r.evidence = p.keptInV2(ctx)
	default:
		return r
	}
	if r.evidence.kind == noEvidence {
		r.open, r.guests = "", v2auth.Grant{}
	}
	return r
}

// keptInV2 looks for a v2 role that is meant to register instances, and for the directory of a service.
func (p *Policy) keptInV2(ctx context.Context) evidence {
	p.mu.Lock()
	p.readRoles()
	role := p.v2Role
	p.mu.Unlock()
	if role != "" {
		return evidence{roleInV2, role}
	}
	switch name, err := findV2(ctx, p.source, 1, func(n *store.Node) bool { return n.Dir }); {
	case err != nil:
		return evidence{kind: unreadable}
	case name != "":
		return evidence{directoryInV2, root.Child(name).String()}
	}
	return evidence{}
}

// keptInV3 looks for a v3 role that is meant to register instances, for the marker, and for an instance.
func (p *Policy) keptInV3(ctx context.Context) evidence {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.readRoles(); p.v3Role != "" {
		if p.stopWatching(); p.v3Role == service.MarkerRole {
			return evidence{kind: markerInV3}
		}
		return evidence{roleInV3, p.v3Role}
	}
	if p.leased == "" {
		leased, err := p.pollV3(ctx)
		switch {
		case err != nil:
			p.stopWatching()
			return evidence{kind: unreadable}
		case leased == "" && p.unleased == "":
			return evidence{}
		case leased == "":
			return evidence{keyInV3, p.unleased}
		}
		p.stopWatching()
		p.leased = leased
		p.wake.Wake()
	}
	return evidence{kind: markerInV3}
}

// pollV3 returns the key of an instance with a lease if v3 has got one, and else updates p.unleased. It reads the
// keys only for a new watcher, and when p.unleased has gone. The caller holds mu.
func (p *Policy) pollV3(ctx context.Context) (leased string, err error) {
	if p.watcher == nil {
		return p.watchV3(ctx)
	}
	events, err := p.watcher.Poll(nil, math.MaxInt64, p.wake)
	if err != nil {
		p.stopWatching()
		return p.watchV3(ctx)
	}
	var gone bool
	for _, e := range events {
		switch k := (v3Key{string(e.Kv.Key), e.Kv.Value, e.Kv.Lease != 0}); {
		case e.Type != mvccpb.PUT || !k.isEvidence():
			gone = gone || k.key == p.unleased
		case k.leased:
			return k.key, nil
		default:
			p.unleased, gone = k.key, false
		}
	}
	if gone {
		p.unleased, err = findV3(ctx, p.source, v3Key.isEvidence)
	}
	return "", err
}

// watchV3 is pollV3 for a Policy without a watcher.
func (p *Policy) watchV3(ctx context.Context) (leased string, err error) {
	space, err := openV3(ctx, p.source, allOfV3)
	if space == nil || err != nil {
		return "", err
	}
	key, end := allOfV3.v3Keys()
	watcher, err := space.Watch(&pb.WatchCreateRequest{Key: key, RangeEnd: end})
	if err != nil {
		return "", err
	}
	leased, err = findV3(ctx, p.source, func(k v3Key) bool {
		if p.unleased == "" && !k.leased && k.isEvidence() {
			p.unleased = strings.Clone(k.key)
		}
		return k.leased && k.isEvidence()
	})
	if p.watcher = watcher; err == nil {
		p.wake.Wake() // a watcher wakes Run only after its first Poll
	}
	return leased, err
}

// stopWatching forgets v3's instances. The caller holds mu.
func (p *Policy) stopWatching() {
	if p.watcher != nil {
		p.watcher.Close()
	}
	p.watcher, p.unleased, p.leased = nil, "", ""
}

// readRoles updates v2Role and v3Role. Only permissions to write count, because DNS and Prometheus are told to read
// /services/ wherever the instances are. Of several roles, all members name the last. The caller holds mu.
func (p *Policy) readRoles() {
	v2, v3, _ := p.guard.Users().LocalAuthTables()
	if v2 == p.v2 && v3 == p.v3 {
		return
	}
	p.v2, p.v3, p.v2Role, p.v3Role = v2, v3, "", ""
	registersInV2 := func(pattern string) bool { return namesInstances(strings.TrimSuffix(pattern, "*")) }
	for name, role := range v2.Roles {
		if name != v2auth.Guest && slices.ContainsFunc(role.Write, registersInV2) {
			p.v2Role = max(p.v2Role, name)
		}
	}
	registersInV3 := func(granted v3auth.Permission) bool { return granted.Write && namesInstances(string(granted.Key)) }
	for name, role := range v3.Roles {
		if name == service.MarkerRole || slices.ContainsFunc(role.Permissions, registersInV3) {
			p.v3Role = max(p.v3Role, name)
		}
	}
}

// namesInstances reports whether a permission that begins at key is for all services or for one. A wider
// permission says nothing about services, and a narrower one, such as /services/web/config/, may be for settings.
func namesInstances(key string) bool {
	rest, below := strings.CutPrefix(key, v3Root)
	_, id, _ := strings.Cut(rest, "/")
	return key == service.Dir || below && id == ""
}
