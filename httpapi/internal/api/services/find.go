package services

import (
	"cmp"
	"context"
	"errors"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/v3instance"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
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

// findV3 returns the first matching key below v3Root, or "".
func findV3(ctx context.Context, src Source, matches func(v3Key) bool) (found string, err error) {
	space, err := openV3(ctx, src, allOfV3)
	if space == nil || err != nil {
		return "", err
	}
	key, end := allOfV3.v3Keys()
	var failed error
	_, err = space.Walk(ctx, &pb.RangeRequest{Key: key, RangeEnd: end, Serializable: true}, func(at v3kv.Cursor) bool {
		var k v3Key
		if k, failed = v3KeyAt(at); failed == nil && matches(k) {
			found = strings.Clone(k.key)
		}
		return found == "" && failed == nil
	})
	return found, cmp.Or(failed, err)
}

// v3Key is a key below v3Root.
type v3Key struct {
	key    string
	value  []byte
	leased bool
}

func v3KeyAt(at v3kv.Cursor) (v3Key, error) {
	value, err := at.Value()
	return v3Key{at.Key(), value, at.KeyValue().Lease != 0}, err
}

func (k v3Key) isInstance() bool {
	id, ok := k.id()
	_, err := v3instance.Parse(id, string(k.value), k.leased)
	return ok && err == nil
}

// isEvidence reports whether k shows that the cluster keeps services in v3.
func (k v3Key) isEvidence() bool {
	id, ok := k.id()
	return ok && v3instance.Resembles(id, string(k.value), k.leased)
}

var errNoInstanceKey = errors.New("an instance is " + v3Root + "NAME/ID")

// id returns the ID in the key, and whether an instance can have that key.
func (k v3Key) id() (id string, ok bool) {
	name, id, shown := allOfV3.splitV3(k.key)
	return id, shown && id != "" && service.CheckName(name) == nil && !isV3Dir(k.key, k.value)
}

// isV3Dir reports whether a key stands for a directory, as it does for templates.
func isV3Dir(key string, value []byte) bool { return len(value) == 0 && strings.HasSuffix(key, "/") }
