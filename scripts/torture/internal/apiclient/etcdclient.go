package apiclient

import (
	"context"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// NewEtcdClient returns etcd's Go client with its default settings. Unlike the other clients, it balances its
// requests and repeats those that it knows to be safe. It logs in if the endpoints use TLS.
func NewEtcdClient(ctx context.Context, endpoints []string, user string) (*clientv3.Client, error) {
	c := clientv3.Config{Context: ctx, Endpoints: endpoints, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithNoProxy()}}
	if strings.HasPrefix(endpoints[0], "https:") {
		c.TLS, c.Username, c.Password = secure.ClientTLS(), user, secure.Password
	}
	return clientv3.New(c)
}
