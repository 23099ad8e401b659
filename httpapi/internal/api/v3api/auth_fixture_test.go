package v3api_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// The rejections of the v3 API, for apitest.ExpectStatus.
const (
	permissionDenied = "PermissionDenied etcdserver: permission denied"
	userEmpty        = "InvalidArgument etcdserver: user name is empty"
	invalidToken     = "Unauthenticated etcdserver: invalid auth token"
	loginFailed      = "InvalidArgument etcdserver: authentication failed"
)

// v3Session makes calls with the credentials of one caller.
type v3Session struct {
	*apitest.GRPCClient
	address, token string
}

// visit starts a server for b, and returns a session without credentials.
func visit(t *testing.T, b httpapi.Backend, c httpapi.Config) v3Session {
	t.Helper()
	address := apitest.Serve(t, b, c)
	return v3Session{GRPCClient: apitest.DialGRPC(t, address), address: address}
}

// with returns a session on the same connection whose calls have only this metadata.
func (s v3Session) with(pairs ...string) v3Session {
	c := *s.GRPCClient
	c.Ctx = metadata.NewOutgoingContext(c.Ctx, metadata.Pairs(pairs...))
	return v3Session{GRPCClient: &c, address: s.address}
}

func (s v3Session) logIn(name, password string) v3Session {
	s.T.Helper()
	r, err := pb.NewAuthClient(s).Authenticate(s.Ctx, &pb.AuthenticateRequest{Name: name, Password: password})
	apitest.ExpectStatus(s.T, "the login of "+name, err, "OK")
	user := s.with("token", r.Token)
	user.token = r.Token
	return user
}

// try makes a call whose request is written in protobuf's text format, and checks its status. Of a
// stream it reads the first response.
func (s v3Session) try(method, request, want string) proto.Message {
	s.T.Helper()
	m := apitest.DescriptorOf[protoreflect.MethodDescriptor](s.T, method)
	req, resp := dynamicpb.NewMessage(m.Input()), dynamicpb.NewMessage(m.Output())
	if err := prototext.Unmarshal([]byte(request), req); err != nil {
		s.T.Fatal(err)
	}
	ctx, cancel := context.WithCancel(s.Ctx)
	defer cancel()
	stream, err := s.NewStream(ctx, &pb.Watch_ServiceDesc.Streams[0], method) // on the wire any method is like this one
	if err == nil {
		_ = stream.SendMsg(req) // RecvMsg tells why a stream has ended
		_ = stream.CloseSend()
		err = stream.RecvMsg(resp)
	}
	apitest.ExpectStatus(s.T, method+" "+request, err, want)
	return resp
}

// addUser adds a user with the password "pw", and a role of the same name. It returns the user's session.
func (s v3Session) addUser(name string, permissions ...*authpb.Permission) v3Session {
	s.T.Helper()
	s.try(pb.Auth_UserAdd_FullMethodName, `name:"`+name+`" password:"pw"`, "OK")
	s.try(pb.Auth_RoleAdd_FullMethodName, `name:"`+name+`"`, "OK")
	s.try(pb.Auth_UserGrantRole_FullMethodName, `user:"`+name+`" role:"`+name+`"`, "OK")
	for _, p := range permissions {
		_, err := pb.NewAuthClient(s).RoleGrantPermission(s.Ctx, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: p})
		apitest.ExpectStatus(s.T, "granting a permission", err, "OK")
	}
	return s.logIn(name, "pw")
}

// enable adds root with the password "pw", enables auth, and returns root's session.
func (s v3Session) enable() v3Session {
	s.T.Helper()
	s.try(pb.Auth_UserAdd_FullMethodName, `name:"root" password:"pw"`, "OK")
	s.try(pb.Auth_UserGrantRole_FullMethodName, `user:"root" role:"root"`, "OK")
	s.try(pb.Auth_AuthEnable_FullMethodName, "", "OK")
	return s.logIn("root", "pw")
}

// below is a permission on the keys that begin with dir and a slash.
func below(dir string, kind authpb.Permission_Type) *authpb.Permission {
	return &authpb.Permission{PermType: kind, Key: []byte(dir + "/"), RangeEnd: []byte(dir + "0")}
}

// revokeBelow takes what below gave from a role.
func (s v3Session) revokeBelow(role, dir string) {
	s.T.Helper()
	s.try(pb.Auth_RoleRevokePermission_FullMethodName, `role:"`+role+`" key:"`+dir+`/" range_end:"`+dir+`0"`, "OK")
}

func (s v3Session) set(key, value string) {
	s.T.Helper()
	s.try(pb.KV_Put_FullMethodName, `key:"`+key+`" value:"`+value+`"`, "OK")
}

// watches opens a stream with a watch of each key.
func (s v3Session) watches(keys ...string) watchClient {
	s.T.Helper()
	w := (&watchedMember{t: s.T, ctx: s.Ctx}).openWatches(s.ClientConn)
	for _, key := range keys {
		w.create(`key:"` + key + `"`)
		w.expectPart(" created")
	}
	return w
}

// expectPart is like expect for one response, of which it compares only the end.
func (c watchClient) expectPart(want string) {
	c.m.t.Helper()
	if got := showWatchResponse(c.next()); !strings.HasSuffix(got, want) {
		c.m.t.Fatalf("got %q, want it to end in %q", got, want)
	}
}

// doubtingNode is a real member whose lease on the users and roles can be made to run out.
type doubtingNode struct {
	*cluster.Node
	expired atomic.Bool
	doubts  atomic.Int64 // how often it has said so
}

func (n *doubtingNode) LocalAuthTables() (*v2auth.Table, *v3auth.Table, bool) {
	v2, v3, current := n.Node.LocalAuthTables()
	if n.expired.Load() {
		n.doubts.Add(1)
		return v2, v3, false
	}
	return v2, v3, current
}

// OnAuthChange registers nothing, so that only the checks at delivery are left.
func (*doubtingNode) OnAuthChange(func()) (remove func()) { return func() {} }
