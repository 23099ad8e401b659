package services

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file counts the instances of each service, including the services that have none left.
//
// In v2 a dead service leaves its directory. In v3 it leaves nothing, and a
// key written by a member would show in the ranges and watches of clients. A rule in Prometheus cannot notice the loss
// either, since it may not learn the name. So each census takes over the services that have vanished since the last.
// Keys without a lease are not missed, because somebody has deleted them on purpose.

const (
	vanishedFor = 24 * time.Hour
	maxVanished = 10_000

	// retiredPrefix and a name make the v3 key that leaves out a service of either API while it has no instance.
	retiredPrefix = v3Root + "_retired/"
)

// census has the services by name.
type census map[string]tally

type tally struct {
	instances  int
	down       int       // instances that are down
	inV2, inV3 bool      // where the service has or had keys
	leasedAt   time.Time // when a census last saw a v3 instance with a lease
}

func (c census) addService(name, api string) {
	t := c[name]
	t.inV2, t.inV3 = t.inV2 || api != service.V3, t.inV3 || api == service.V3
	c[name] = t
}

func (c census) addInstance(name, api string, in service.Instance) {
	t := c[name]
	if t.instances++; api == service.V3 && in.TTL > 0 {
		t.leasedAt = time.Now()
	}
	c[name] = t
}

func (c census) addDown(name string, n int) {
	t := c[name]
	t.down += n
	c[name] = t
}

// next takes the census that follows c, from the member's own copy.
func (c census) next(ctx context.Context, p *Policy) (census, error) {
	q := Query{Rights: p.relax(ctx, allRights(p.guard)), Down: true, census: census{}}
	if _, err := Read(ctx, p.source, q); err != nil {
		return nil, err
	}
	vanished := census{}
	for name, t := range c {
		if _, listed := q.census[name]; !listed && time.Since(t.leasedAt) < vanishedFor && len(vanished) < maxVanished {
			vanished[name] = tally{inV3: true, leasedAt: t.leasedAt}
		}
	}
	maps.Copy(q.census, vanished)
	return q.census, q.census.dropRetired(ctx, p.source)
}

func (c census) dropRetired(ctx context.Context, src Source) error {
	if !slices.ContainsFunc(slices.Collect(maps.Values(c)), func(t tally) bool { return t.instances == 0 }) {
		return nil
	}
	return eachRetired(ctx, src, func(name string) {
		if c[name].instances == 0 {
			delete(c, name)
		}
	})
}

// eachRetired calls f with the name of each retired service, from the member's own copy.
func eachRetired(ctx context.Context, src Source, f func(name string)) error {
	space, err := openV3(ctx, src, allOfV3)
	if space == nil || err != nil {
		return err
	}
	r := &pb.RangeRequest{Serializable: true}
	r.Key, r.RangeEnd = keyrange.Prefix(retiredPrefix).Request()
	_, err = space.Walk(ctx, r, func(at v3kv.Cursor) bool {
		f(strings.TrimPrefix(at.Key(), retiredPrefix))
		return true
	})
	return err
}

// readsAll reports whether r may read the service in each API that has it.
func (r Rights) readsAll(name string, t tally) bool {
	return (!t.inV2 || r.shows(root.Child(name))) && (!t.inV3 || r.v3.Reads(keyrange.Prefix(v3Root+name+"/").Request()))
}
