package v3api_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// authNode starts a member and enables auth, which ends a watch that was open before.
func authNode(t *testing.T) *cluster.Node {
	t.Helper()
	node := apitest.V3Node(t)
	nobody := visit(t, node, httpapi.Config{})
	open := nobody.watches("early")
	nobody.try(pb.Auth_RoleAdd_FullMethodName, `name:"root"`, "OK")
	nobody.enable().set("early", "x")
	apitest.ExpectStatus(t, "the watches", apitest.ErrOf(open.Recv()), "Unavailable etcdserver: auth was enabled")
	return node
}

func TestV3Auth(t *testing.T) {
	t.Parallel()
	apitest.RunPartsInRealTime(t, authNode, apitest.Parts{
		"certificates":                testV3Certificates,
		"the relay":                   testRelayKnowsTheCaller,
		"the Go client logs in again": testGoClientLogsInAgain,
	})
	apitest.RunParts(t, authNode, apitest.Parts{
		"what requests need":            testV3Permissions,
		"leases":                        testV3LeasePermissions,
		"users and passwords":           testV3Passwords,
		"a revocation ends watches":     testRevocationEndsWatches,
		"a revocation ends other waits": testRevocationEndsWaits,
		"a member in doubt":             testWatchesWaitForTheLease,
		"credentials over HTTP":         testV3CredentialsOverHTTP,
		"the audit log":                 testV3AuthAudit,
	})
}

// asRoot starts a server, and logs in as root.
func asRoot(t *testing.T, b httpapi.Backend, c httpapi.Config) v3Session {
	t.Helper()
	return visit(t, b, c).logIn("root", "pw")
}

func testV3Permissions(t *testing.T, node *cluster.Node) {
	const (
		get, put, del, txn = pb.KV_Range_FullMethodName, pb.KV_Put_FullMethodName, pb.KV_DeleteRange_FullMethodName, pb.KV_Txn_FullMethodName
		no                 = permissionDenied
	)
	root := asRoot(t, node, httpapi.Config{})
	user := root.addUser("ada", below("r", authpb.Permission_READ), below("w", authpb.Permission_WRITE), below("rw", authpb.Permission_READWRITE))
	root.set("w/a", "secret")
	for _, c := range [][3]string{
		{get, `key:"r/" range_end:"r0"`, "OK"},
		{get, `key:"r/" range_end:"r1"`, no},
		{get, `key:"r/a" range_end:"\0"`, no},
		{get, `key:"w/a"`, no},
		{get, `key:"health"`, no},
		{get, ``, "InvalidArgument etcdserver: key is not provided"},
		{pb.KV_RangeStream_FullMethodName, `key:"r/a"`, "OK"},
		{pb.KV_RangeStream_FullMethodName, `key:"w/a"`, no},
		{put, `key:"r/a"`, no},
		{put, `key:"w/a" ignore_value:true ignore_lease:true`, "OK"},
		{put, `key:"w/a" ignore_value:true prev_kv:true`, no},
		{put, `key:"rw/a" prev_kv:true`, "OK"},
		{del, `key:"w/b" range_end:"w0"`, "OK"},
		{del, `key:"w/b" range_end:"\0"`, no},
		{del, `key:"w/a" prev_kv:true`, no},
		{txn, `compare{key:"r/a"} success{request_put{key:"w/b"}} failure{request_txn{success{request_range{key:"r/a"}}}}`, "OK"},
		{txn, `compare{key:"w/a"}`, no},
		{txn, `compare{key:"r/a" range_end:"x"}`, no},
		{txn, `failure{request_put{key:"r/a"}}`, no},
		{txn, `success{request_txn{compare{key:"w/a"}}}`, no},
		{txn, `failure{request_txn{failure{request_delete_range{key:"w/a" prev_kv:true}}}}`, no},
		{v3lockpb.Lock_Lock_FullMethodName, `name:"rw/lock"`, "OK"},
		{v3lockpb.Lock_Lock_FullMethodName, `name:"r/lock"`, no},
		{v3lockpb.Lock_Lock_FullMethodName, `name:"w/lock"`, no},
		{v3lockpb.Lock_Unlock_FullMethodName, `key:"r/lock/1"`, no},
		{v3electionpb.Election_Campaign_FullMethodName, `name:"rw/vote"`, "OK"},
		{v3electionpb.Election_Campaign_FullMethodName, `name:"r/vote"`, no},
		{v3electionpb.Election_Leader_FullMethodName, `name:"w"`, no},
		{v3electionpb.Election_Observe_FullMethodName, `name:"w"`, no},
		{v3electionpb.Election_Observe_FullMethodName, `name:"rw/vote"`, "OK"},
		{v3electionpb.Election_Proclaim_FullMethodName, `leader{name:"rw/vote" key:"r/a" rev:1}`, no},
		{v3electionpb.Election_Resign_FullMethodName, `leader{name:"rw/vote" key:"r/a" rev:1}`, no},
		{pb.Auth_UserGet_FullMethodName, `name:"ada"`, "OK"},
		{pb.Auth_UserGet_FullMethodName, `name:"root"`, no},
		{pb.Auth_RoleGet_FullMethodName, `role:"ada"`, "OK"},
		{pb.Auth_RoleGet_FullMethodName, `role:"root"`, no},
	} {
		user.try(c[0], c[1], c[2])
	}
	root.with().try(pb.Auth_UserGet_FullMethodName, `name:""`, userEmpty)

	w := user.watches("r/a")
	for _, fields := range []string{`key:"w/a"`, `key:"r/a" range_end:"\0"`, `range_end:"\0"`} {
		w.create(fields)
		w.expectPart(" created canceled (rpc error: code = PermissionDenied desc = etcdserver: permission denied)")
	}
	w = root.with("token", "nonsense").watches()
	w.create(`key:"r/a"`)
	w.expectPart(" created canceled (rpc error: code = Unauthenticated desc = etcdserver: invalid auth token)")
}

func testV3LeasePermissions(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{})
	user := root.addUser("lea", below("la", authpb.Permission_READWRITE), below("lc", authpb.Permission_WRITE))
	// The key that is out of reach lies between two ranges that are not.
	for id, keys := range map[int]string{1: "", 2: "la/1 la/2 lc/1", 3: "la/3 lb/3 lc/3", 4: "la/4 la/5"} {
		user.try(pb.Lease_LeaseGrant_FullMethodName, fmt.Sprintf("ID:%d TTL:9000", id), "OK")
		for key := range strings.FieldsSeq(keys) {
			root.try(pb.KV_Put_FullMethodName, fmt.Sprintf("key:%q lease:%d", key, id), "OK")
		}
	}
	for id, want := range map[int]string{1: "OK", 2: permissionDenied, 3: permissionDenied, 4: "OK"} {
		user.try(pb.Lease_LeaseTimeToLive_FullMethodName, fmt.Sprint("ID:", id), "OK")
		user.try(pb.Lease_LeaseTimeToLive_FullMethodName, fmt.Sprint("keys:true ID:", id), want)
	}
	user.try(pb.Lease_LeaseLeases_FullMethodName, "", permissionDenied)
	for id, want := range map[int]string{1: "OK", 2: "OK", 3: permissionDenied} {
		user.try(pb.Lease_LeaseKeepAlive_FullMethodName, fmt.Sprint("ID:", id), want)
		user.try(pb.KV_Put_FullMethodName, fmt.Sprint(`key:"la/new" lease:`, id), want)
		user.try(pb.KV_Txn_FullMethodName, fmt.Sprintf(`failure{request_put{key:"la/new" lease:%d}}`, id), want)
		user.try(v3lockpb.Lock_Lock_FullMethodName, fmt.Sprintf(`name:"la/lock%d" lease:%[1]d`, id), want)
		user.try(pb.Lease_LeaseRevoke_FullMethodName, fmt.Sprint("ID:", id), want)
	}
	reader := root.addUser("reader", &authpb.Permission{Key: []byte{0}, RangeEnd: []byte{0}})
	reader.try(pb.Lease_LeaseLeases_FullMethodName, "", "OK")
}

func testV3Passwords(t *testing.T, node *cluster.Node) {
	const add, change, login = pb.Auth_UserAdd_FullMethodName, pb.Auth_UserChangePassword_FullMethodName, pb.Auth_Authenticate_FullMethodName
	root := asRoot(t, node, httpapi.Config{})
	hash, err := bcrypt.GenerateFromPassword([]byte("hashed"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	apitest.AddUser(t, node, "pat", "", "") // of v2, with the password "pw"
	for _, c := range [][3]string{
		{add, `name:"pat" hashedPassword:"` + base64.StdEncoding.EncodeToString(hash) + `"`, "OK"},
		{login, `name:"pat" password:"hashed"`, "OK"},
		{login, `name:"pat" password:"pw"`, loginFailed},
		{login, `name:"pat"`, loginFailed},
		{login, `name:"unknown" password:"pw"`, loginFailed},
		{change, `name:"pat" hashedPassword:"bm8="`, "InvalidArgument hashedPassword must be"},
		{change, `name:"pat" password:"` + strings.Repeat("x", 73) + `"`, "InvalidArgument a password cannot be longer"},
		{change, `name:"pat" password:"new"`, "OK"},
		{login, `name:"pat" password:"hashed"`, loginFailed},
		{login, `name:"pat" password:"new"`, "OK"},
		{change, `name:"pat"`, "OK"},
		{login, `name:"pat"`, "Unknown auth: authentication failed"},
		{add, `name:"machine" password:"pw" options{no_password:true}`, "OK"},
		{login, `name:"machine" password:"pw"`, "Unknown auth: authentication failed, password was given for no password user"},
		{pb.Auth_RoleGrantPermission_FullMethodName, `name:"root"`, "InvalidArgument etcdserver: permission not given"},
	} {
		root.try(c[0], c[1], c[2])
	}
	root.addUser("kinds", below("a", authpb.Permission_READ), below("b", authpb.Permission_WRITE), below("c", authpb.Permission_READWRITE))
	var role pb.AuthRoleGetResponse
	text, _ := protojson.Marshal(root.try(pb.Auth_RoleGet_FullMethodName, `role:"kinds"`, "OK"))
	if err := protojson.Unmarshal(text, &role); err != nil || len(role.Perm) != 3 ||
		fmt.Sprint(role.Perm[0].PermType, role.Perm[1].PermType, role.Perm[2].PermType) != "READ WRITE READWRITE" {
		t.Errorf("the role: %s, %v", text, err)
	}
}

// While only v2 has auth enabled, its root administers v3 with a token that lasts as long as its password and role.
func TestV2RootInV3(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const users, notRoot = pb.Auth_UserList_FullMethodName, "PermissionDenied auth is enabled only in the v2 API, so this needs"
		node := apitest.V3Node(t)
		apitest.EnableAuth(t, node)
		apitest.AddUser(t, node, "bob", "/*", "/*")
		apitest.ChangeAuth(t, node, v2auth.Command{Op: v2auth.OpUpdateUser, Name: "bob", GrantRoles: []string{v2auth.Root}})
		nobody := visit(t, node, httpapi.Config{UnprotectedAPI: "v3"})

		bob := nobody.logIn("bob", "pw")
		bob.try(users, "", "OK")
		nobody.try(users, "", notRoot)
		nobody.with("token", bob.token[:len(bob.token)-4]+"AAAA").try(users, "", invalidToken)
		apitest.ChangeAuth(t, node, v2auth.Command{Op: v2auth.OpUpdateUser, Name: "bob", RevokeRoles: []string{v2auth.Root}})
		bob.try(users, "", notRoot)

		// Other clients with a password go on without a token, and an outdated token does no harm.
		for _, login := range []string{`name:"bob" password:"pw"`, `name:"root" password:"other"`, `name:"app" password:"pw"`} {
			nobody.try(pb.Auth_Authenticate_FullMethodName, login, "FailedPrecondition etcdserver: authentication is not enabled")
		}
		nobody.with("token", "outdated").set("a", "b")

		root := nobody.logIn("root", "pw")
		hash, err := bcrypt.GenerateFromPassword([]byte("new"), bcrypt.MinCost)
		if err != nil {
			t.Fatal(err)
		}
		apitest.ChangeAuth(t, node, v2auth.Command{Op: v2auth.OpUpdateUser, Name: v2auth.Root, Hash: string(hash)})
		root.try(users, "", invalidToken)

		root = nobody.logIn("root", "new")
		root.try(pb.Auth_RoleAdd_FullMethodName, `name:"root"`, "OK")
		v3Root := root.enable()
		root.try(users, "", invalidToken)
		v3Root.try(pb.Auth_AuthDisable_FullMethodName, "", "OK")
		v3Root.try(users, "", invalidToken)
	})
}
