package apiclient

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// dialTimeout bounds the opening of a connection for a call in JSON.
const dialTimeout = 10 * time.Second

// V3 is a connection to the v3 API of one member, as one user. It repeats no request that was sent.
type V3 struct {
	pb.KVClient
	pb.LeaseClient
	pb.WatchClient
	pb.MaintenanceClient
	pb.AuthClient
	pb.ClusterClient

	base, token string
	conn        *grpc.ClientConn
	http        *http.Client // for the calls in JSON
}

// DialV3 is [Dialer.DialV3] on the system's network.
func DialV3(ctx context.Context, base, token string) (*V3, error) {
	return Dialer(nil).DialV3(ctx, base, token)
}

// DialV3 connects to the member with a client URL. Every request carries token, unless that is empty. The
// caller must close the connection.
func (d Dialer) DialV3(ctx context.Context, base, token string) (*V3, error) {
	scheme, address, _ := strings.Cut(base, "://")
	transport := insecure.NewCredentials()
	if scheme == "https" {
		transport = credentials.NewTLS(workloadTLS())
	}
	conn, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(transport), grpc.WithPerRPCCredentials(bearer(token)), grpc.WithDisableRetry(), grpc.WithNoProxy(),
		grpc.WithContextDialer(d.dial), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(256<<20)))
	if err != nil {
		return nil, err
	}
	conn.Connect()
	for state := conn.GetState(); state != connectivity.Ready; state = conn.GetState() {
		if state == connectivity.TransientFailure || !conn.WaitForStateChange(ctx, state) {
			_ = conn.Close()
			return nil, fmt.Errorf("%w: no connection to %s", ErrNotSent, base)
		}
	}
	return &V3{
		pb.NewKVClient(conn), pb.NewLeaseClient(conn), pb.NewWatchClient(conn), pb.NewMaintenanceClient(conn), pb.NewAuthClient(conn), pb.NewClusterClient(conn),
		base, token, conn, d.NewClient(base, dialTimeout).http,
	}, nil
}

// Close closes the connection.
func (c *V3) Close() {
	_ = c.conn.Close()
	c.http.CloseIdleConnections()
}

// V3Outcome is Outcome for the error of a gRPC call.
func V3Outcome(err error) history.Outcome {
	switch status.Code(err) {
	case codes.OK:
		return history.OK
	case codes.InvalidArgument, codes.NotFound, codes.OutOfRange, codes.ResourceExhausted, codes.PermissionDenied, codes.Unauthenticated:
		return history.Fail
	default:
		return history.Unknown
	}
}

// KV converts a key. kv may be nil.
func KV(kv *mvccpb.KeyValue) history.KV {
	return history.KV{
		Key: string(kv.GetKey()), Value: string(kv.GetValue()),
		Create: kv.GetCreateRevision(), Mod: kv.GetModRevision(), Version: kv.GetVersion(), Lease: kv.GetLease(),
	}
}

// Prefix returns the range of the keys with a prefix, which must be text.
func Prefix(prefix string) (key, end []byte) {
	if prefix == "" {
		return []byte{0}, []byte{0}
	}
	end = []byte(prefix)
	end[len(end)-1]++
	return []byte(prefix), end
}

// List reads the keys with a prefix at a revision, or linearizably at the present one if that is 0.
func (c *V3) List(ctx context.Context, prefix string, revision int64) (*history.V3Listing, error) {
	key, end := Prefix(prefix)
	r, err := c.Range(ctx, &pb.RangeRequest{Key: key, RangeEnd: end, Revision: revision})
	if err != nil {
		return nil, err
	}
	l := &history.V3Listing{Prefix: prefix, Revision: revision}
	if revision == 0 {
		l.Revision = r.GetHeader().GetRevision()
	}
	for _, kv := range r.Kvs {
		l.KVs = append(l.KVs, KV(kv))
	}
	return l, nil
}

// Renew keeps a lease alive once. It returns the TTL, which is 0 for an unknown lease.
func (c *V3) Renew(ctx context.Context, id int64) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.LeaseKeepAlive(ctx)
	if err != nil {
		return 0, err
	}
	if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: id}); err != nil {
		return 0, err
	}
	r, err := stream.Recv()
	return r.GetTTL(), err
}

// Lock waits for a lock, and returns the holder's key. It speaks JSON, because the Lock service is not
// in etcd's API module.
func (c *V3) Lock(ctx context.Context, name string, lease int64) (string, error) {
	var answer struct{ Key []byte }
	err := c.post(ctx, "/v3/lock/lock", map[string]any{"name": []byte(name), "lease": fmt.Sprint(lease)}, &answer)
	return string(answer.Key), err
}

// Unlock releases the lock that is held with key.
func (c *V3) Unlock(ctx context.Context, key string) error {
	return c.post(ctx, "/v3/lock/unlock", map[string]any{"key": []byte(key)}, &struct{}{})
}

func (c *V3) post(ctx context.Context, path string, request, answer any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if c.token != "" {
		req.Header.Set("Authorization", c.token)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(resp.Body) // the status says enough without it
		return fmt.Errorf("POST %s: %s: %s", path, resp.Status, text)
	}
	return json.NewDecoder(resp.Body).Decode(answer)
}
