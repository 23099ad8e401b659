package httpapi_test

// This file says who may do what through either API. It does not use the server's own tables.

// class is a set of requests that are open to the same callers.
type class string

const (
	classPublic   class = "public"
	classWhoami   class = "v2's guests and users"
	classV2Keys   class = "v2's keys below /app"
	classServices class = "the services, if they differ from v2's keys"
	classV2Root   class = "administration through v2"
	classV3Self   class = "all who show no wrong credentials of v3"
	classV3User   class = "any user of v3"
	classV3Keys   class = "v3's keys below app/"
	classForget   class = "forget, where it differs from administration"
	classV3Root   class = "administration through v3"
)

// Who is served: a list of callers, or locked.
const (
	locked         = "locked"           // nobody, and all are told of --unprotected-api
	lockedForRoots = "locked-for-roots" // nobody; v3's roots are told the same, and the others that they need root

	v2Roots  = "v2-root v2-root-cert"
	v2Users  = "v2-app " + v2Roots
	v2Guests = "nobody v3-root-cert v2-idle " + v2Users
	v2InV3   = "v2-app-token v2-root-token " + v2Users
	v3Roots  = "v3-root v3-root-basic v3-root-cert"
	v3Users  = "v3-app " + v3Roots
	v3Guests = "nobody v2-root-cert v3-idle " + v3Users
)

// accessState is a cluster's auth, a member's flag, and who is served then. A missing class is open to everybody.
type accessState struct {
	name        string
	v2, v3      bool
	unified     bool
	unprotected string
	served      map[class]string
}

// accessStates has each of separateStates again in a unified cluster, which differs where one API locks the other, and in the services.
func accessStates() (all []accessState) {
	for _, s := range separateStates {
		all = append(all, s)
		if served, ok := servedIfUnified[s.name]; ok {
			s.served = served
		}
		s.name, s.unified = s.name+", unified", true
		all = append(all, s)
	}
	return all
}

var servedIfUnified = map[string]map[class]string{
	"only v2": {
		classWhoami: v2Guests, classV2Keys: v2Users, classV2Root: v2Roots,
		classV3Self: v2Guests + " " + v2InV3, classV3User: v2InV3 + " v2-idle", classV3Keys: v2InV3, classV3Root: v2Roots + " v2-root-token",
	},
	"only v3": {
		classWhoami: v3Guests, classV2Keys: v3Users, classV2Root: v3Roots,
		classV3Self: v3Guests, classV3User: v3Users + " v3-idle", classV3Keys: v3Users, classV3Root: v3Roots,
	},
	"only v3, v2 unprotected": {
		classServices: v3Users, classV2Root: v3Roots,
		classV3Self: v3Guests, classV3User: v3Users + " v3-idle", classV3Keys: v3Users, classV3Root: v3Roots,
	},
}

var separateStates = []accessState{
	{name: "no auth"},
	{"only v2", true, false, false, "", map[class]string{
		classWhoami: v2Guests, classV2Keys: v2Users, classV2Root: v2Roots,
		classV3User: locked, classV3Keys: locked, classV3Root: v2Roots + " v2-root-token",
	}},
	{"only v2, v3 unprotected", true, false, false, "v3", map[class]string{
		classWhoami: v2Guests, classV2Keys: v2Users, classV2Root: v2Roots,
		classV3Root: v2Roots + " v2-root-token",
	}},
	{"both", true, true, false, "", map[class]string{
		classWhoami: v2Guests, classV2Keys: v2Users, classV2Root: v2Roots,
		classV3Self: v3Guests, classV3User: v3Users + " v3-idle", classV3Keys: v3Users, classV3Root: v3Roots,
	}},
	{"only v3", false, true, false, "", map[class]string{
		classV2Keys: locked, classV2Root: v3Roots, classForget: lockedForRoots,
		classV3Self: v3Guests, classV3User: v3Users + " v3-idle", classV3Keys: v3Users, classV3Root: v3Roots,
	}},
	{"only v3, v2 unprotected", false, true, false, "v2", map[class]string{
		classV2Root: v3Roots,
		classV3Self: v3Guests, classV3User: v3Users + " v3-idle", classV3Keys: v3Users, classV3Root: v3Roots,
	}},
}

// classOfRank has the classes of accessRows.
var classOfRank = map[rank]class{
	rankAnybody: classPublic, rankGuest: classWhoami, rankReader: classV2Keys, rankWriter: classV2Keys, rankRoot: classV2Root,
}

// callRow is a request of the v3 API. Most of them pass the check of access and then fail, or change nothing.
type callRow struct {
	class  class
	method string // of gRPC
	paths  string // of JSON, below /v3/
	body   string // as JSON; text in single quotes is sent in base64
}

// The lease 1 has a key below app/, and so has the election app/e. Nothing has the ID 9.
var callRows = []callRow{
	{classV3Keys, "etcdserverpb.KV/Range", "kv/range", `{"key":'app/a'}`},
	{classV3Keys, "etcdserverpb.KV/RangeStream", "", `{"key":'app/a'}`},
	{classV3Keys, "etcdserverpb.KV/Put", "kv/put", `{"key":'app/a'}`},
	{classV3Keys, "etcdserverpb.KV/DeleteRange", "kv/deleterange", `{"key":'app/a'}`},
	{classV3Keys, "etcdserverpb.KV/Txn", "kv/txn", `{"failure":[{"request_range":{"key":'app/a'}}]}`},
	{classV3Root, "etcdserverpb.KV/Compact", "kv/compaction", `{"revision":1000000}`},
	{classV3Keys, "etcdserverpb.Watch/Watch", "watch", `{"create_request":{"key":'app/a'}}`},

	{classV3User, "etcdserverpb.Lease/LeaseGrant", "lease/grant", `{"TTL":9000000001}`},
	{classV3Keys, "etcdserverpb.Lease/LeaseRevoke", "lease/revoke kv/lease/revoke", `{"ID":1}`},
	{classV3Keys, "etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", `{"ID":1}`},
	{classV3User, "etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", `{"ID":1}`},
	{classV3Keys, "etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive kv/lease/timetolive", `{"ID":1,"keys":true}`},
	{classV3Keys, "etcdserverpb.Lease/LeaseLeases", "lease/leases kv/lease/leases", `{}`},

	{classV3Keys, "v3lockpb.Lock/Lock", "lock/lock", `{"name":'app/l',"lease":9}`},
	{classV3Keys, "v3lockpb.Lock/Unlock", "lock/unlock", `{"key":'app/l/9'}`},
	{classV3Keys, "v3electionpb.Election/Campaign", "election/campaign", `{"name":'app/e',"lease":9}`},
	{classV3Keys, "v3electionpb.Election/Proclaim", "election/proclaim", `{"leader":{"name":'app/e',"key":'app/e/9',"rev":1}}`},
	{classV3Keys, "v3electionpb.Election/Resign", "election/resign", `{"leader":{"name":'app/e',"key":'app/e/9',"rev":1}}`},
	{classV3Keys, "v3electionpb.Election/Leader", "election/leader", `{"name":'app/e'}`},
	{classV3Keys, "v3electionpb.Election/Observe", "election/observe", `{"name":'app/e'}`},

	{classPublic, "etcdserverpb.Cluster/MemberList", "cluster/member/list", `{}`},
	{classV3Root, "etcdserverpb.Cluster/MemberAdd", "cluster/member/add", `{}`},
	{classV3Root, "etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", `{"ID":9}`},
	{classV3Root, "etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", `{"ID":9}`},
	{classV3Root, "etcdserverpb.Cluster/MemberPromote", "cluster/member/promote", `{"ID":9}`},

	{classPublic, "etcdserverpb.Maintenance/Status", "maintenance/status", `{}`},
	{classPublic, "etcdserverpb.Maintenance/Alarm", "maintenance/alarm", `{"action":"GET"}`},
	{classV3Root, "etcdserverpb.Maintenance/Alarm", "maintenance/alarm", `{"action":"DEACTIVATE","memberID":9,"alarm":"NOSPACE"}`},
	{classV3Root, "etcdserverpb.Maintenance/Defragment", "maintenance/defragment", `{}`},
	{classV3Root, "etcdserverpb.Maintenance/Hash", "maintenance/hash", `{}`},
	{classV3Root, "etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", `{"revision":1000000}`},
	{classV3Root, "etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", `{}`},
	{classV3Root, "etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", `{"targetID":9}`},
	{classV3Root, "etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", `{}`},

	{classPublic, "etcdserverpb.Auth/AuthStatus", "auth/status", `{}`},
	{classPublic, "etcdserverpb.Auth/Authenticate", "auth/authenticate", `{"name":"twin","password":"v3"}`},
	{classV3Root, "etcdserverpb.Auth/AuthEnable", "auth/enable", `{}`},
	{classV3Root, "etcdserverpb.Auth/AuthDisable", "auth/disable", `{}`},
	{classV3Root, "etcdserverpb.Auth/UserAdd", "auth/user/add", `{"name":"root","options":{"no_password":true}}`},
	{classV3Root, "etcdserverpb.Auth/UserGet", "auth/user/get", `{"name":"root"}`},
	{classV3Root, "etcdserverpb.Auth/UserList", "auth/user/list", `{}`},
	{classV3Root, "etcdserverpb.Auth/UserDelete", "auth/user/delete", `{"name":"none"}`},
	{classV3Root, "etcdserverpb.Auth/UserChangePassword", "auth/user/changepw", `{"name":"none"}`},
	{classV3Root, "etcdserverpb.Auth/UserGrantRole", "auth/user/grant", `{"user":"none","role":"root"}`},
	{classV3Root, "etcdserverpb.Auth/UserRevokeRole", "auth/user/revoke", `{"name":"none","role":"app"}`},
	{classV3Root, "etcdserverpb.Auth/RoleAdd", "auth/role/add", `{"name":"app"}`},
	{classV3Root, "etcdserverpb.Auth/RoleGet", "auth/role/get", `{"role":"none"}`},
	{classV3Root, "etcdserverpb.Auth/RoleList", "auth/role/list", `{}`},
	{classV3Root, "etcdserverpb.Auth/RoleDelete", "auth/role/delete", `{"role":"none"}`},
	{classV3Root, "etcdserverpb.Auth/RoleGrantPermission", "auth/role/grant", `{"name":"none","perm":{"key":'a'}}`},
	{classV3Root, "etcdserverpb.Auth/RoleRevokePermission", "auth/role/revoke", `{"role":"none","key":'a'}`},

	{classPublic, "grpc.health.v1.Health/Check", "", `{}`},
	{classPublic, "grpc.health.v1.Health/List", "", `{}`},
	{classPublic, "grpc.health.v1.Health/Watch", "", `{}`},
}

// v3PathRows are the other requests below /v3, by the pattern of their route.
var v3PathRows = []struct {
	class            class
	pattern, request string
}{
	{classV3Keys, "/v3/keys", "GET /v3/keys/app/a"},
	{classV3Keys, "/v3/keys", "GET /v3/keys/app/?prefix=true"},
	{classV3Keys, "/v3/keys", "GET /v3/keys/app/?prefix=true&count=true"},
	{classV3Keys, "/v3/keys", "GET /v3/keys/app/?prefix=true&delimiter=/&leases=true"},
	{classV3Keys, "/v3/keys", "GET /v3/keys/app/?prefix=true&q=a"},
	{classV3Keys, "/v3/keys", "GET /v3/keys/app/?prefix=true&wait=true&revision=2"},
	{classV3Keys, "/v3/keys", "PUT /v3/keys/app/a"},
	{classV3Keys, "/v3/keys", "PUT /v3/keys/app/a?ttl=3600"},
	{classV3Keys, "/v3/keys", "DELETE /v3/keys/app/a"},
	{classV3Root, "/v3/auth/user/list", "POST /v3beta/auth/user/list"},
	{classV3Root, "/v3/auth/user/list", "POST /v3alpha/auth/user/list"},
	{classV3Keys, "/v3/usage", "GET /v3/usage?prefix=app/"},
	{classV3Keys, "/v3/changes", "GET /v3/changes?key=app/"},
	{classV3Keys, "/v3/undo", "POST /v3/undo?key=app/&index=999999"},
	{classV3Self, "/v3/auth/whoami", "GET /v3/auth/whoami"},
	{classPublic, "/v3/*", "POST /v3/unknown"},
}
