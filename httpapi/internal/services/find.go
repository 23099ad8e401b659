package services

import (
	"cmp"
	"context"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/v3auth"
	"github.com/witan-kv/witan/internal/v3kv"
	"github.com/witan-kv/witan/store"
)

// This file searches the member's own copy for one key, without building a listing.

var allOfV3 = Query{Rights: Rights{v3: v3auth.RootGrant()}}

// findV2 returns the service of the first matching node at a depth below /services, or "".
func findV2(ctx context.Context, src Source, depth int, matches func(*store.Node) bool) (name string, err error) {
	a, err := src.Get(ctx, cluster.Read{Key: root, Recursive: depth > 1})
	if hasCode(err, store.CodeKeyNotFound) {
		return "", nil
	}
	if err != nil || a.Tree == nil {
		return "", err
	}
	defer a.Tree.Close()
	for ctx.Err() == nil {
		e, err := a.Tree.Next()
		if e == nil || err != nil {
			return "", err
		}
		if e.Node.Key.Depth() == root.Depth()+depth && matches(&e.Node) {
			return serviceOf(e.Node.Key).Name(), nil
		}
	}
	return "", ctx.Err()
}

// findV3 returns the service of v3's first instance, or "".
func findV3(ctx context.Context, src Source) (name string, err error) {
	space, _, err := openV3(ctx, src, allOfV3)
	if space == nil || err != nil {
		return "", err
	}
	key, end := allOfV3.v3Keys()
	var failed error
	_, err = space.Walk(ctx, &pb.RangeRequest{Key: key, RangeEnd: end, Serializable: true}, func(at v3kv.Cursor) bool {
		name, failed = v3ServiceAt(at)
		return name == "" && failed == nil
	})
	return name, cmp.Or(failed, err)
}

// v3ServiceAt is v3ServiceOf for the key of a walk.
func v3ServiceAt(at v3kv.Cursor) (string, error) {
	value, err := at.Value()
	if err != nil {
		return "", err
	}
	return v3ServiceOf(at.Key(), value, at.KeyValue().Lease), nil
}

// v3ServiceOf returns the service of a key below v3Root, or "" if the key is no instance.
func v3ServiceOf(key string, value []byte, lease int64) string {
	name, id, shown := allOfV3.splitV3(key)
	if !shown || id == "" || service.CheckName(name) != nil || isV3Dir(key, value) {
		return ""
	}
	if _, err := service.ParseV3(id, string(value), lease != 0); err != nil {
		return ""
	}
	return name
}

// isV3Dir reports whether a key stands for a directory, as it does for templates.
func isV3Dir(key string, value []byte) bool { return len(value) == 0 && strings.HasSuffix(key, "/") }
