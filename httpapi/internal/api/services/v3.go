package services

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/v3instance"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file reads v3's keys as instances.

// v3Root begins the v3 keys of all services.
const v3Root = service.Dir + "/"

// v3Prefix returns how the keys of the instances begin.
func (q Query) v3Prefix() string {
	if q.Name == "" {
		return v3Root
	}
	return v3Root + q.Name + "/"
}

// v3Keys returns the range that is read. For one service it starts at the key /services/NAME, which is
// reported as skipped, and so has keys of other services too.
func (q Query) v3Keys() (key, rangeEnd []byte) {
	keys := keyrange.Prefix(q.v3Prefix())
	if q.Name != "" {
		keys.Start = v3Root + q.Name
	}
	return keys.Request()
}

// splitV3 returns the service and the ID in a key of v3Keys, and whether the key counts for q.
func (q Query) splitV3(key string) (name, id string, shown bool) {
	name, id, _ = strings.Cut(key[len(v3Root):], "/")
	hidden := strings.HasPrefix(name, "_") || strings.HasPrefix(id, "_")
	return name, id, !hidden && (q.Name == "" || name == q.Name) && q.Rights.v3.Reads([]byte(key), nil)
}

// openV3 returns v3's keys, or nil if q has no use for them. With q.Quorum, the member's copy then has every
// change that was committed before the call.
func openV3(ctx context.Context, src Source, q Query) (v3kv.Space, error) {
	if len(q.Rights.v3Ranges(v3Root)) == 0 {
		return nil, nil
	}
	space, err := src.Flat()
	if err != nil { // a list without v3's instances would pass for the truth
		return nil, apierror.New(apierror.Unavailable, status.Convert(err).Message()).Retry(time.Second)
	}
	if q.Quorum && q.Rights.open != access.V3 {
		_, err = space.Walk(ctx, &pb.RangeRequest{Key: []byte(v3Root)}, func(v3kv.Cursor) bool { return false })
	}
	return space, err
}

// addV3 adds v3's instances to the services, and returns the revision that it has read.
func (c *collector) addV3(ctx context.Context, space v3kv.Space) (int64, error) {
	fromV2 := c.Services
	c.api, c.Services = service.V3, nil
	r := &pb.RangeRequest{Serializable: true}
	r.Key, r.RangeEnd = c.query.v3Keys()
	var failed error
	revision, err := space.Walk(ctx, r, func(at v3kv.Cursor) bool {
		name, id, shown := c.query.splitV3(at.Key())
		switch {
		case !shown:
			return true
		case c.query.Rights.open == access.V3:
			var k v3Key
			if k, failed = v3KeyAt(at); failed == nil && k.isInstance() {
				c.skipUnguarded()
				return false
			}
			return failed == nil
		}
		failed = c.addV3Key(at, name, id)
		return failed == nil
	})
	c.finishService()
	c.Services = merge(fromV2, c.Services)
	return revision, cmp.Or(failed, err)
}

func (c *collector) addV3Key(at v3kv.Cursor, name, id string) error {
	key := at.Key()
	value, err := at.Value()
	isDir := isV3Dir(key, value)
	switch {
	case err != nil || isDir && key == v3Root:
		return err
	case id == "" && !isDir || service.CheckName(name) != nil:
		return c.skip(key, errNoInstanceKey.Error())
	}
	text, leased := string(value), at.KeyValue().Lease != 0
	if c.isNeedless(name, id, text) {
		return nil
	}
	in, err := v3instance.Parse(id, text, leased)
	if !isDir && errors.Is(err, service.ErrSetting) { // settings alone make no service
		return c.skip(key, err.Error())
	}
	if len(c.Services) == 0 || c.Services[len(c.Services)-1].Name != name {
		if err := c.addService(v3Root+name, name); err != nil {
			return err
		}
	}
	if isDir {
		return nil
	}
	if err != nil {
		return c.skip(key, err.Error())
	}
	if leased {
		ttl, err := at.TTL()
		if err != nil {
			return err
		}
		in.TTL = max(ttl, 1) // 0 would mean that it never expires
	}
	return c.addInstance(key, text, in)
}

// merge returns the services of both APIs by name, and their instances by ID. Of two with one ID, v2's is first.
func merge(v2, v3 []service.Service) []service.Service {
	if len(v3) == 0 {
		return v2
	}
	all := slices.Concat(v2, v3)
	slices.SortStableFunc(all, func(a, b service.Service) int { return cmp.Compare(a.Name, b.Name) })
	merged := all[:1]
	for _, s := range all[1:] {
		last := &merged[len(merged)-1]
		if last.Name != s.Name {
			merged = append(merged, s)
			continue
		}
		last.Instances = append(last.Instances, s.Instances...)
		slices.SortStableFunc(last.Instances, func(a, b service.Instance) int { return cmp.Compare(a.ID, b.ID) })
	}
	return merged
}
