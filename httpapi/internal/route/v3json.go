package route

import "strings"

// Paths of the v3 API over HTTP/1.
const (
	V3Keys    = "/v3/keys" // Path maps every key of the v3 key space to it
	V3Whoami  = "/v3/auth/whoami"
	V3Usage   = "/v3/usage"
	V3Changes = "/v3/changes"
	V3Undo    = "/v3/undo"
	V3Unknown = "/v3/*"
)

// v3Routes returns the rows of the v3 API over HTTP/1: raw values below V3Keys, and a path for each
// method that etcd offers as JSON (docs/internals/v3-contract.md §10).
func v3Routes() []*Route {
	const (
		kv, lease, cluster = "/etcdserverpb.KV/", "/etcdserverpb.Lease/", "/etcdserverpb.Cluster/"
		maintenance, auth  = "/etcdserverpb.Maintenance/", "/etcdserverpb.Auth/"
		lock, election     = "/v3lockpb.Lock/", "/v3electionpb.Election/"
	)
	return []*Route{
		{Pattern: V3Keys, Methods: "HEAD,GET,PUT,DELETE", Read: Public, Write: Public, Label: V3Keys, Waits: InHandler, V3: true},
		{Pattern: V3Whoami, Methods: "GET", Read: Public, Write: Public, Label: V3Whoami, V3: true},
		{Pattern: V3Usage, Methods: "GET", Read: Public, Write: Public, Label: V3Usage, V3: true},
		{Pattern: V3Changes, Methods: "GET", Read: Public, Write: Public, Label: V3Changes, V3: true},
		{Pattern: V3Undo, Methods: "POST", Read: Public, Write: Public, Label: V3Undo, V3: true, DryRun: true},
		{Pattern: V3Unknown, Methods: "GET,POST", Read: Public, Write: Public, V3: true},

		call("kv/range", kv+"Range"),
		call("kv/put", kv+"Put"),
		call("kv/deleterange", kv+"DeleteRange"),
		call("kv/txn", kv+"Txn"),
		call("kv/compaction", kv+"Compact"),
		call("watch", "/etcdserverpb.Watch/Watch").waiting(Always).streaming(),

		call("lease/grant", lease+"LeaseGrant"),
		call("lease/revoke", lease+"LeaseRevoke"),
		call("lease/keepalive", lease+"LeaseKeepAlive").waiting(WhileSending).streaming(),
		call("lease/timetolive", lease+"LeaseTimeToLive"),
		call("lease/leases", lease+"LeaseLeases"),
		call("kv/lease/revoke", lease+"LeaseRevoke"),
		call("kv/lease/timetolive", lease+"LeaseTimeToLive"),
		call("kv/lease/leases", lease+"LeaseLeases"),

		call("cluster/member/add", cluster+"MemberAdd"),
		call("cluster/member/remove", cluster+"MemberRemove"),
		call("cluster/member/update", cluster+"MemberUpdate"),
		call("cluster/member/list", cluster+"MemberList"),
		call("cluster/member/promote", cluster+"MemberPromote"),

		call("maintenance/alarm", maintenance+"Alarm"),
		call("maintenance/status", maintenance+"Status"),
		call("maintenance/defragment", maintenance+"Defragment"),
		call("maintenance/hash", maintenance+"Hash"),
		call("maintenance/hashkv", maintenance+"HashKV"),
		call("maintenance/snapshot", maintenance+"Snapshot").streaming().backup(),
		call("maintenance/transfer-leadership", maintenance+"MoveLeader"),
		call("maintenance/downgrade", maintenance+"Downgrade"),

		call("lock/lock", lock+"Lock").waiting(Always),
		call("lock/unlock", lock+"Unlock"),
		call("election/campaign", election+"Campaign").waiting(Always),
		call("election/proclaim", election+"Proclaim"),
		call("election/leader", election+"Leader"),
		call("election/observe", election+"Observe").waiting(Always).streaming(),
		call("election/resign", election+"Resign"),

		call("auth/enable", auth+"AuthEnable"),
		call("auth/disable", auth+"AuthDisable"),
		call("auth/status", auth+"AuthStatus"),
		call("auth/authenticate", auth+"Authenticate").login(),
		call("auth/user/add", auth+"UserAdd"),
		call("auth/user/get", auth+"UserGet"),
		call("auth/user/list", auth+"UserList"),
		call("auth/user/delete", auth+"UserDelete"),
		call("auth/user/changepw", auth+"UserChangePassword"),
		call("auth/user/grant", auth+"UserGrantRole"),
		call("auth/user/revoke", auth+"UserRevokeRole"),
		call("auth/role/add", auth+"RoleAdd"),
		call("auth/role/get", auth+"RoleGet"),
		call("auth/role/list", auth+"RoleList"),
		call("auth/role/delete", auth+"RoleDelete"),
		call("auth/role/grant", auth+"RoleGrantPermission"),
		call("auth/role/revoke", auth+"RoleRevokePermission"),
	}
}

// call returns the row of a JSON path. GET reaches the handler, which takes it for a WebSocket or
// rejects it as etcd does. The services decide who may call, as they do for gRPC.
func call(path, method string) *Route {
	path = "/v3/" + path
	return &Route{Pattern: path, Call: method, Methods: "GET,POST", Read: Public, Write: Public, Label: path, V3: true, Starting: Silent}
}

func (rt *Route) waiting(w Waits) *Route {
	rt.Waits = w
	return rt
}

func (rt *Route) streaming() *Route {
	rt.Streams = true
	return rt
}

// V3Key returns the key of the v3 key space that a percent-decoded request path names, and whether
// the path is below V3Keys at all. A key is any bytes, so nothing is cleaned.
func V3Key(decoded string) (key string, ok bool) {
	rest, ok := strings.CutPrefix(decoded, V3Keys)
	if !ok || rest == "" {
		return "", ok
	}
	return rest[1:], rest[0] == '/'
}

// currentV3 replaces the prefixes that older clients of the JSON API use.
func currentV3(clean string) string {
	for _, old := range [...]string{"/v3beta/", "/v3alpha/"} {
		if rest, ok := strings.CutPrefix(clean, old); ok {
			return "/v3/" + rest
		}
	}
	return clean
}
