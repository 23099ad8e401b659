package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// encoding is how v3 requests travel. Scripts are always written as JSON.
type encoding string

const (
	overGRPC encoding = "grpc"
	overJSON encoding = "json"
)

// Paths that are treated specially.
const (
	pathRange       = "/v3/kv/range"
	pathRangeStream = "/v3/kv/rangestream" // only in scripts: it has no JSON form
	pathTxn         = "/v3/kv/txn"
	pathWatch       = "/v3/watch"
	pathKeepAlive   = "/v3/lease/keepalive"
	pathTimeToLive  = "/v3/lease/timetolive"

	pathAuthenticate = "/v3/auth/authenticate"
)

// methods has the gRPC method of each path. Lock and Election are missing, because their messages are in etcd's server
// module; scripts/tests/v3test calls them over gRPC.
var methods = map[string]string{
	pathRange: "KV.Range", pathRangeStream: "KV.RangeStream", pathTxn: "KV.Txn", pathWatch: "Watch.Watch",
	"/v3/kv/put": "KV.Put", "/v3/kv/deleterange": "KV.DeleteRange", "/v3/kv/compaction": "KV.Compact",

	"/v3/lease/grant": "Lease.LeaseGrant", "/v3/lease/revoke": "Lease.LeaseRevoke", pathKeepAlive: "Lease.LeaseKeepAlive",
	pathTimeToLive: "Lease.LeaseTimeToLive", "/v3/lease/leases": "Lease.LeaseLeases",

	"/v3/cluster/member/list": "Cluster.MemberList", "/v3/cluster/member/add": "Cluster.MemberAdd",
	"/v3/cluster/member/update": "Cluster.MemberUpdate", "/v3/cluster/member/remove": "Cluster.MemberRemove",
	"/v3/cluster/member/promote": "Cluster.MemberPromote",

	"/v3/maintenance/alarm": "Maintenance.Alarm", "/v3/maintenance/status": "Maintenance.Status",
	"/v3/maintenance/defragment": "Maintenance.Defragment", "/v3/maintenance/hash": "Maintenance.Hash",
	"/v3/maintenance/hashkv": "Maintenance.HashKV", "/v3/maintenance/transfer-leadership": "Maintenance.MoveLeader",

	"/v3/auth/status": "Auth.AuthStatus", pathAuthenticate: "Auth.Authenticate",
	"/v3/auth/enable": "Auth.AuthEnable", "/v3/auth/disable": "Auth.AuthDisable",

	"/v3/auth/user/add": "Auth.UserAdd", "/v3/auth/user/get": "Auth.UserGet", "/v3/auth/user/list": "Auth.UserList",
	"/v3/auth/user/delete": "Auth.UserDelete", "/v3/auth/user/changepw": "Auth.UserChangePassword",
	"/v3/auth/user/grant": "Auth.UserGrantRole", "/v3/auth/user/revoke": "Auth.UserRevokeRole",

	"/v3/auth/role/add": "Auth.RoleAdd", "/v3/auth/role/get": "Auth.RoleGet", "/v3/auth/role/list": "Auth.RoleList",
	"/v3/auth/role/delete": "Auth.RoleDelete", "/v3/auth/role/grant": "Auth.RoleGrantPermission",
	"/v3/auth/role/revoke": "Auth.RoleRevokePermission",
}

// transport carries v3 requests to one server. All responses have JSON bodies, with a line for each message of a stream.
type transport interface {
	call(ctx context.Context, r request) response
	// watch opens a stream, and gives each message to got until ctx ends. Its error, if any, is the last message.
	watch(ctx context.Context, r request, got func(message string))
	close()
}

// dial connects to a server. spaced says that its JSON comes from protojson, which has spaces in some
// builds and not in others. They are removed; any other server is taken at its word.
func dial(e encoding, addr string, spaced bool) (transport, error) {
	if e == overJSON {
		return &jsonTransport{conn{addr: addr}, spaced}, nil
	}
	c, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)))
	return grpcTransport{c}, err
}

// callTimeout is longer than the 7 s after which the servers give up.
const callTimeout = 20 * time.Second

type jsonTransport struct {
	conn
	spaced bool
}

func (t *jsonTransport) call(_ context.Context, r request) response {
	if err := t.send(r, callTimeout); err != nil {
		return response{err: err}
	}
	a := t.receive(r.method)
	if t.spaced {
		lines := strings.Split(string(a.body), "\n")
		for i, line := range lines {
			lines[i] = compact(line)
		}
		a.body = []byte(strings.Join(lines, "\n"))
	}
	return a
}

func (t *jsonTransport) watch(ctx context.Context, r request, got func(string)) {
	body, a := stream(ctx, t.addr, r, time.Hour)
	if a.err != nil {
		got(errorMessage(a.err))
		return
	}
	readLines(body, func(line string, err error) {
		if line != "" {
			got(compact(line))
		}
		if err != nil {
			got(errorMessage(err))
		}
	})
}

func errorMessage(err error) string { return fmt.Sprintf(`{"error":%q}`, err) }

type grpcTransport struct{ conn *grpc.ClientConn }

func (t grpcTransport) close() { _ = t.conn.Close() }

// call gives the gRPC code as the status. The chunks of RangeStream are merged, since servers may cut them anywhere.
func (t grpcTransport) call(ctx context.Context, r request) response {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var all []proto.Message
	err := t.exchange(ctx, r, func(m proto.Message) {
		if r.path() == pathRangeStream && len(all) > 0 {
			proto.Merge(all[0], m)
		} else {
			all = append(all, m)
		}
	})
	if err != nil {
		s := status.Convert(err)
		if s.Code() == codes.Unavailable && !strings.HasPrefix(s.Message(), "etcdserver: ") {
			return response{err: err} // not from the server
		}
		return response{status: int(s.Code()), body: fmt.Appendf(nil, `{"message":%q}`, s.Message())}
	}
	var lines []string
	for _, m := range all {
		lines = append(lines, encodeMessage(m))
	}
	return response{body: []byte(strings.Join(lines, "\n"))}
}

func (t grpcTransport) watch(ctx context.Context, r request, got func(string)) {
	err := t.exchange(ctx, r, func(m proto.Message) { got(`{"result":` + encodeMessage(m) + `}`) })
	got(errorMessage(errors.Join(io.EOF, err)))
}

// exchange sends all messages of a request, half closes the stream, and reads to its end. On the wire a unary call
// is such a stream too.
func (t grpcTransport) exchange(ctx context.Context, r request, got func(proto.Message)) error {
	method := methodOf(r)
	messages, err := decodeRequest(r)
	if err != nil {
		return err
	}
	credentials := metadata.MD{}
	for _, line := range r.header {
		if token, ok := strings.CutPrefix(line, "Authorization: "); ok {
			credentials.Append("token", token)
		}
	}
	stream, err := t.conn.NewStream(metadata.NewOutgoingContext(ctx, credentials), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true},
		fmt.Sprintf("/%s/%s", method.Parent().FullName(), method.Name()))
	if err != nil {
		return err
	}
	for _, m := range messages {
		if stream.SendMsg(m) != nil {
			break // RecvMsg has the reason
		}
	}
	_ = stream.CloseSend() // it never fails
	for {
		m := newMessage(method.Output())
		if err := stream.RecvMsg(m); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		got(m)
	}
}

// methodOf returns the gRPC method of a request, or nil.
func methodOf(r request) protoreflect.MethodDescriptor {
	service, method, ok := strings.Cut(methods[r.path()], ".")
	if !ok {
		return nil
	}
	services := new(pb.RangeRequest).ProtoReflect().Descriptor().ParentFile().Services()
	return services.ByName(protoreflect.Name(service)).Methods().ByName(protoreflect.Name(method))
}

func newMessage(d protoreflect.MessageDescriptor) proto.Message {
	t, _ := protoregistry.GlobalTypes.FindMessageByName(d.FullName()) // etcdserverpb has registered all
	return t.New().Interface()
}

// decodeRequest returns the messages in the body of a request. It fails if gRPC cannot express the request.
func decodeRequest(r request) (messages []proto.Message, err error) {
	method := methodOf(r)
	if method == nil {
		return nil, fmt.Errorf("%s has no gRPC method here", r.path())
	}
	if r.body == "" {
		r.body = "{}"
	}
	for values := json.NewDecoder(strings.NewReader(r.body)); values.More(); {
		var raw json.RawMessage
		if err := values.Decode(&raw); err != nil {
			return nil, err
		}
		m := newMessage(method.Input())
		if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(raw, m); err != nil {
			return nil, err
		}
		messages = append(messages, m)
	}
	return messages, nil
}

func encodeMessage(m proto.Message) string {
	return compact(protojson.MarshalOptions{UseProtoNames: true}.Format(m))
}
