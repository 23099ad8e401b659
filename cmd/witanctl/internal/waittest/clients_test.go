package waittest

import (
	"context"
	"fmt"
	"net"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/hedge"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// row is a kind of waiting client. In its requests, NAME stands for the name of one waiter.
type row struct {
	name    string
	prepare string // an optional request that comes first
	release string // the request that the client waits for; its body is "new"
	wait    func(context.Context, *waiter) error
	stops   bool // it cannot continue in a replaced cluster, and must say so
	grpc    bool
}

// The watched keys are below /devices, so that with several groups they are in the one whose history wraps.
const setKey = "PUT /v2/keys/devices/NAME/k?value=new"

var rows = []row{
	{name: "watch", release: setKey, wait: watch(client.WatchOptions{}), stops: true}, // also exec-watch
	{name: "mirror", release: setKey, wait: watch(client.WatchOptions{Stream: true}), stops: true},
	{name: "resync", release: setKey, wait: watch(client.WatchOptions{Snapshot: true})},
	{name: "template", prepare: "PUT /v2/keys/devices/NAME/k?value=old", release: setKey, wait: template}, // also env
	{name: "settings", release: setKey, wait: settings},
	{name: "discover", release: "PUT /v2/services/NAME/a?ttl=1h", wait: discover},
	{name: "pop", release: "POST /v2/queues/NAME/jobs", wait: pop},
	{name: "subscribe", release: "POST /v2/topics/NAME/messages", wait: subscribe, stops: true},
	{name: "elect", prepare: "PUT /v2/keys/elections/NAME/first?ttl=3600", release: "DELETE /v2/keys/elections/NAME/first", wait: elect}, // also lock
	{name: "barrier", release: "PUT /v2/keys/barriers/NAME/other.count-2?ttl=3600", wait: barrier},
	{name: "v3", release: "PUT /v3/keys/NAME", wait: watchV3, stops: true, grpc: true}, // watch, lock and elect
}

// waiter is one client of a row.
type waiter struct {
	row
	site      *site
	id        string
	addresses []string

	done  chan struct{}
	err   error
	ended time.Time
}

func (w *waiter) dir() string { return "/devices/" + w.id }

func (w *waiter) client() *client.Client {
	transport := w.site.transport()
	transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return w.site.dial(ctx, address) }
	return must(client.New(client.Config{Endpoints: w.addresses, Transport: transport, Timeout: 2 * time.Second})) // witanctl's --timeout
}

func watch(o client.WatchOptions) func(context.Context, *waiter) error {
	return func(ctx context.Context, w *waiter) error {
		for r, err := range w.client().Watch(ctx, w.dir()+"/k", &o) {
			if err != nil || r.Node != nil && r.Node.Value == "new" {
				return err
			}
		}
		return ctx.Err()
	}
}

// template is the loop of package render.
func template(ctx context.Context, w *waiter) error {
	for c := w.client(); ctx.Err() == nil; {
		r, err := hedge.Do(ctx, func(ctx context.Context, _ func()) (*client.Response, error) {
			return c.Get(ctx, w.dir()+"/k", &client.GetOptions{Quorum: true})
		}, nil)
		if err == nil && r.Node.Value == "new" {
			return nil
		}
		if err != nil || kvclient.V2(c).AwaitChange(ctx, w.dir(), r.Index) != nil {
			ctxtime.Sleep(ctx, 5*time.Second)
		}
	}
	return ctx.Err()
}

func settings(ctx context.Context, w *waiter) error {
	for s, err := range w.client().FollowSettings(ctx, w.dir(), nil) {
		if err == nil && s.Values["k"] == "new" {
			return nil
		}
	}
	return ctx.Err()
}

func discover(ctx context.Context, w *waiter) error {
	for addresses, err := range (recipe.Registry{Client: w.client(), Dir: "/services/" + w.id}).Watch(ctx) {
		if err != nil || len(addresses) > 0 {
			return err
		}
	}
	return ctx.Err()
}

func pop(ctx context.Context, w *waiter) error {
	job, err := recipe.Queue{Client: w.client(), Dir: "/queues/" + w.id}.Pop(ctx)
	if err == nil {
		job.Detach()
	}
	return err
}

func subscribe(ctx context.Context, w *waiter) error {
	sub, err := recipe.Topic{Client: w.client(), Dir: "/topics/" + w.id}.Subscribe(ctx, nil)
	if err == nil {
		_, err = sub.Next(ctx)
	}
	return err
}

func elect(ctx context.Context, w *waiter) error {
	lease, err := recipe.Election{Client: w.client(), Dir: "/elections/" + w.id}.Campaign(ctx, "second")
	if err == nil {
		lease.Detach()
	}
	return err
}

func barrier(ctx context.Context, w *waiter) error {
	return recipe.CyclicBarrier{Client: w.client(), Dir: "/barriers/" + w.id, Count: 2}.Wait(ctx)
}

// watchV3 uses witanctl's interceptor, and resumes as clientv3 does, whose own watches would stop the simulated clock.
func watchV3(ctx context.Context, w *waiter) error {
	var state resolver.State
	for _, address := range w.addresses {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: address})
	}
	members := manual.NewBuilderWithScheme("members")
	members.InitialState(state)
	conn := must(grpc.NewClient("members:///127.0.0.1", grpc.WithResolvers(members), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy":"round_robin"}`), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: time.Second, MaxDelay: time.Second, Multiplier: 1}}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 6 * time.Second}),
		grpc.WithStreamInterceptor(cli.ProbeWatches(func(string, ...any) {})),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			if address != w.addresses[0] {
				ctxtime.Sleep(ctx, 100*time.Millisecond) // so that the first stream goes to member 0
			}
			return w.site.dial(ctx, address)
		})))
	defer conn.Close()
	for next := int64(0); ; ctxtime.Sleep(ctx, 100*time.Millisecond) {
		err := receiveV3(ctx, conn, w.id, &next)
		if code := status.Code(err); code != codes.Unavailable && code != codes.Internal || rpctypes.ErrorDesc(err) == rpctypes.ErrNoLeader.Error() {
			return err
		}
	}
}

func receiveV3(ctx context.Context, conn *grpc.ClientConn, key string, next *int64) error {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return err
	}
	create := &pb.WatchCreateRequest{Key: []byte(key), StartRevision: *next}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) // Recv has the cause
	for {
		switch r, err := stream.Recv(); {
		case err != nil || len(r.Events) > 0:
			return err
		case r.Canceled:
			return fmt.Errorf("the watch was canceled: %v", r)
		case !r.Created || *next == 0:
			*next = r.Header.Revision + 1
		}
	}
}
