package main

import (
	"context"
	"fmt"
	"io"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// listDirectory lets n clients list a directory at once, as confd does after a change.
func listDirectory(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	const keys, valueSize = 2000, 100 // 350 KB as JSON
	member := c.Members[0]
	values := map[string]string{}
	for i := range keys {
		values[fmt.Sprint("/app/key", i)] = string(randomValue(valueSize))
	}
	if err := storeV2(ctx, newHTTPClient(member), values); err != nil {
		return err
	}
	clients, err := dialHTTP(ctx, member, n)
	if err != nil {
		return err
	}
	t.atOnce(n, func(i int) error {
		return clients[i].get(ctx, "/v2/keys/app?recursive=true&sorted=true&quorum=true", io.Discard)
	})
	return nil
}

// getLargeValue lets n clients read one value at once.
func getLargeValue(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	const key, valueSize = "large", 350_000
	member := c.Members[0]
	if err := newHTTPClient(member).send(ctx, http.MethodPut, "/v3/keys/"+key, randomValue(valueSize)); err != nil {
		return err
	}
	conns, err := dialGRPC(ctx, member, n)
	if err != nil {
		return err
	}
	request := bytesField(keyField, []byte(key))
	t.atOnce(n, func(i int) error {
		size, err := invokeRaw(ctx, conns[i], pb.KV_Range_FullMethodName, request)
		if err == nil && size < valueSize {
			return fmt.Errorf("the response has only %d bytes", size)
		}
		return err
	})
	return nil
}
