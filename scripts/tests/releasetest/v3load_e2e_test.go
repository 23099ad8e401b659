//go:build e2e

package releasetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// v3Load is the part of a load that goes through etcd's Go client. All its keys are on one lease, so
// they are lost if that ends.
type v3Load struct {
	client *clientv3.Client
	lease  clientv3.LeaseID
}

func newV3Load(t *testing.T, endpoints []string) *v3Load {
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Username: "root", Password: "pw", DialTimeout: time.Minute, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	lease, err := c.Grant(t.Context(), 600)
	must(t, err)
	return &v3Load{c, lease.ID}
}

// writeAndRead puts a key, renews the lease and reads the key. It begins again after Unavailable, which
// members that are killed or starting cause, and after the io.EOF of a renewal whose stream has broken.
func (l *v3Load) writeAndRead(key string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for {
		err := l.try(ctx, key)
		var known rpctypes.EtcdError
		if !errors.Is(err, io.EOF) && status.Code(err) != codes.Unavailable && (!errors.As(err, &known) || known.Code() != codes.Unavailable) {
			return err
		}
	}
}

func (l *v3Load) try(ctx context.Context, key string) error {
	if _, err := l.client.Put(ctx, "_"+key, key, clientv3.WithLease(l.lease)); err != nil {
		return err
	}
	if _, err := l.client.KeepAliveOnce(ctx, l.lease); err != nil {
		return err
	}
	r, err := l.client.Get(ctx, "_"+key)
	if err == nil && (len(r.Kvs) != 1 || string(r.Kvs[0].Value) != key) {
		err = fmt.Errorf("in v3, %s is %v", key, r.Kvs)
	}
	return err
}

func (l *v3Load) expectKeys(t *testing.T, want int) {
	lease, err := l.client.TimeToLive(t.Context(), l.lease, clientv3.WithAttachedKeys())
	must(t, err)
	if len(lease.Keys) != want {
		t.Errorf("%d keys were put on the lease, which has %d", want, len(lease.Keys))
	}
}
