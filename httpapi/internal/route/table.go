package route

import "slices"

// Paths that other packages take apart or name.
const (
	Keys    = "/v2/keys" // Path maps every key to it
	History = "/v2/history"
	Changes = "/v2/changes"
	Forget  = "/v2/forget"
	Undo    = "/v2/undo"
	Members = "/v2/members"

	Settings = "/v2/settings"

	Usage   = "/v2/usage"
	Traffic = "/v2/traffic"

	Services = "/v2/services"
	Instance = Services + "/{name}/{id}"

	InstanceDown = Instance + "/down"
	Drains       = "/v2/drains"
	Drain        = Drains + "/{host}"

	LiveCheck  = "/livez/{check}"
	ReadyCheck = "/readyz/{check}"
)

// Other is the label of routes without one, and of unknown paths.
const Other = "other"

// Table lists the routes. It must not be modified. A server responds with 404 for a route to which it
// binds no handler, and a gateway forwards it.
var Table = numbered(slices.Concat([]*Route{
	// etcd's v2 API.
	{Pattern: Keys, Methods: "HEAD,GET,PUT,POST,DELETE", Read: ByKey, Write: ByKey, Label: "/v2/keys", Waits: Parked, Starting: Silent},
	{Pattern: Members, Methods: "GET,POST,DELETE,PUT", Read: Public, Write: Root, Label: "/v2/members", Starting: Silent},
	{Pattern: Members + "/*", Methods: "GET,POST,DELETE,PUT", Read: Public, Write: Root, Label: "/v2/members", Starting: Silent},
	{Pattern: "/v2/machines", Methods: "GET,HEAD", Read: Public, Write: Public, Label: "/v2/machines", Starting: Silent},
	{Pattern: "/v2/stats/store", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats", Starting: Silent},
	{Pattern: "/v2/stats/self", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats", Starting: Silent},
	{Pattern: "/v2/stats/leader", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats", Starting: Silent},
	{Pattern: "/v2/auth/enable", Methods: "GET,PUT,DELETE", Read: Public, Write: Root, Label: "/v2/auth", Starting: Silent},
	{Pattern: "/v2/auth/users", Methods: "GET", Read: Root, Write: Root, Label: "/v2/auth", Starting: Silent},
	{Pattern: "/v2/auth/users/*", Read: Root, Write: Root, Label: "/v2/auth", Starting: Silent}, // the methods depend on the rest of the path
	{Pattern: "/v2/auth/roles", Methods: "GET", Read: Root, Write: Root, Label: "/v2/auth", Starting: Silent},
	{Pattern: "/v2/auth/roles/*", Read: Root, Write: Root, Label: "/v2/auth", Starting: Silent},
	{Pattern: "/v2/config/local/proxy", Methods: "GET", Read: Public, Write: Public, Label: "/v2/config"}, // only on gateways

	// Additions to v2. Those of locks, queues and the like are in useRoutes.
	{Pattern: "/v2/batch", Methods: "POST", Read: ByKey, Write: ByKey, Label: "/v2/batch"},
	{Pattern: History + "/*", Methods: "GET", Read: ByKey, Write: ByKey, Label: "/v2/history"},
	{Pattern: Changes, Methods: "GET", Read: ByKey, Write: ByKey, Label: Changes},
	{Pattern: Changes + "/*", Methods: "GET", Read: ByKey, Write: ByKey, Label: Changes},
	{Pattern: Undo, Methods: "POST", Read: ByKey, Write: ByKey, Label: Undo, DryRun: true},
	{Pattern: Undo + "/*", Methods: "POST", Read: ByKey, Write: ByKey, Label: Undo, DryRun: true},
	{Pattern: Forget + "/*", Methods: "POST", Read: Root, Write: Root, Label: Forget},
	{Pattern: "/v2/events", Methods: "GET", Read: ByKey, Write: ByKey, Label: "/v2/events", Waits: InHandler},
	{Pattern: "/v2/search", Methods: "GET", Read: ByKey, Write: ByKey, Label: "/v2/search"},
	{Pattern: Settings + "/*", Methods: "GET,PUT", Read: ByKey, Write: ByKey, Label: Settings, Waits: InHandler, Declines: true, DryRun: true},
	{Pattern: Services, Methods: "GET", Read: ByKey, Write: ByKey, Label: Services, Waits: InHandler, BothAPIs: true},
	{Pattern: Services + "/*", Read: ByKey, Write: ByKey, Label: Services, Waits: InHandler, BothAPIs: true},                           // a service, or a mistaken path of an instance
	{Pattern: Instance, Methods: "GET,PUT,PATCH,DELETE", Read: ByKey, Write: ByKey, Label: Services, Waits: InHandler, BothAPIs: true}, // an unclean path of a list may match too
	{Pattern: InstanceDown, Methods: "PUT,DELETE", Read: ByKey, Write: ByKey, Label: Services, BothAPIs: true},
	{Pattern: Drain, Methods: "GET,PUT,DELETE", Read: ByKey, Write: ByKey, Label: Drains, BothAPIs: true},
	{Pattern: "/v2/backup", Methods: "GET", Read: Root, Write: Root, Label: "/v2/backup", Backup: true},
	{Pattern: "/v2/stats/groups", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats"},
	{Pattern: "/v2/cluster", Methods: "GET", Read: Public, Write: Public, Label: "/v2/cluster"}, // one kind of finding depends on the caller
	{Pattern: Usage, Methods: "GET", Read: ByKey, Write: ByKey, Label: Usage},
	{Pattern: Traffic, Methods: "GET", Read: Root, Write: Root, Label: Traffic},
	{Pattern: "/v2/auth/unified", Methods: "GET,PUT,DELETE", Read: Root, Write: Root, Label: "/v2/auth"},
	{Pattern: "/v2/auth/whoami", Methods: "GET", Read: AnyCaller, Write: Public, Label: "/v2/auth"},

	// Documentation.
	{Pattern: "/", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/openapi.yaml", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/openapi.json", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/openapi-app.json", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/docs", Methods: "GET", Read: Public, Write: Public, Label: "/docs"},
	{Pattern: "/docs/", Methods: "GET", Read: Public, Write: Public, Label: "/docs"},
	{Pattern: "/docs/{file}", Methods: "GET", Read: Public, Write: Public, Label: "/docs"},

	// The console.
	{Pattern: "/ui", Methods: "GET", Read: Public, Write: Public, Label: "/ui", Console: true, Starting: Served},
	{Pattern: "/ui/*", Methods: "GET", Read: Public, Write: Public, Label: "/ui", Console: true, Starting: Served},

	// Monitoring and debugging.
	{Pattern: "/version", Methods: "GET", Read: Public, Write: Public, Label: "/version", Exempt: true, Starting: Silent},
	{Pattern: "/health", Methods: "GET", Read: Public, Write: Public, Label: "/health", Exempt: true, Starting: Unhealthy},
	{Pattern: "/livez", Methods: "GET", Read: Public, Write: Public, Label: "/livez", Exempt: true, Starting: Served},
	{Pattern: LiveCheck, Methods: "GET", Read: Public, Write: Public, Label: "/livez", Exempt: true, Starting: Served},
	{Pattern: "/readyz", Methods: "GET", Read: Public, Write: Public, Label: "/readyz", Exempt: true, Starting: NotReady},
	{Pattern: ReadyCheck, Methods: "GET", Read: Public, Write: Public, Label: "/readyz", Exempt: true, Starting: NotReady},
	{Pattern: "/metrics", Methods: "GET", Read: Public, Write: Public, Label: "/metrics", Exempt: true, Starting: Served},
	{Pattern: "/config/local/log", Methods: "PUT", Read: Root, Write: Root, Label: "/config"},
	{Pattern: "/debug/pprof/*", Methods: "GET", Read: Root, Write: Root, Label: "/debug"},

	// etcd's v3 API over gRPC. Package v3api enforces the classes, for JSON too, and has the few exceptions.
	method("/etcdserverpb.KV/Range", ByKey, Reads),
	method("/etcdserverpb.KV/RangeStream", ByKey, Reads).streamingResponses(),
	method("/etcdserverpb.KV/Put", ByKey, Writes),
	method("/etcdserverpb.KV/DeleteRange", ByKey, Writes),
	method("/etcdserverpb.KV/Txn", ByKey, ByRequest),
	method("/etcdserverpb.KV/Compact", Root, Writes),
	method("/etcdserverpb.Watch/Watch", ByKey, Reads).waiting(Always).streaming(),
	method("/etcdserverpb.Lease/LeaseGrant", AnyCaller, Writes),
	method("/etcdserverpb.Lease/LeaseRevoke", ByKey, Writes),
	method("/etcdserverpb.Lease/LeaseKeepAlive", ByKey, Writes).waiting(Always).streaming(),
	method("/etcdserverpb.Lease/LeaseTimeToLive", ByKey, Reads),
	method("/etcdserverpb.Lease/LeaseLeases", ByKey, Reads),
	method("/etcdserverpb.Cluster/MemberList", Public, Reads),
	method("/etcdserverpb.Cluster/MemberAdd", Root, Writes),
	method("/etcdserverpb.Cluster/MemberRemove", Root, Writes),
	method("/etcdserverpb.Cluster/MemberUpdate", Root, Writes),
	method("/etcdserverpb.Cluster/MemberPromote", Root, Writes),
	method("/etcdserverpb.Maintenance/Status", Public, Reads),
	method("/etcdserverpb.Maintenance/Alarm", Root, ByRequest),
	method("/etcdserverpb.Maintenance/Defragment", Root, Writes),
	method("/etcdserverpb.Maintenance/Hash", Root, Reads),
	method("/etcdserverpb.Maintenance/HashKV", Root, Reads),
	method("/etcdserverpb.Maintenance/Snapshot", Root, Reads).streamingResponses().backup(),
	method("/etcdserverpb.Maintenance/MoveLeader", Root, Writes),
	method("/etcdserverpb.Maintenance/Downgrade", Root, Writes),
	method("/v3lockpb.Lock/Lock", ByKey, Writes).waiting(Always),
	method("/v3lockpb.Lock/Unlock", ByKey, Writes),
	method("/v3electionpb.Election/Campaign", ByKey, Writes).waiting(Always),
	method("/v3electionpb.Election/Proclaim", ByKey, Writes),
	method("/v3electionpb.Election/Leader", ByKey, Reads),
	method("/v3electionpb.Election/Observe", ByKey, Reads).waiting(Always).streamingResponses(),
	method("/v3electionpb.Election/Resign", ByKey, Writes),
	method("/etcdserverpb.Auth/AuthStatus", Public, Reads),
	method("/etcdserverpb.Auth/Authenticate", AnyCaller, Reads).login(),
	method("/etcdserverpb.Auth/AuthEnable", Root, Writes),
	method("/etcdserverpb.Auth/AuthDisable", Root, Writes),
	method("/etcdserverpb.Auth/UserAdd", Root, Writes),
	method("/etcdserverpb.Auth/UserGet", Root, Reads),
	method("/etcdserverpb.Auth/UserList", Root, Reads),
	method("/etcdserverpb.Auth/UserDelete", Root, Writes),
	method("/etcdserverpb.Auth/UserChangePassword", Root, Writes),
	method("/etcdserverpb.Auth/UserGrantRole", Root, Writes),
	method("/etcdserverpb.Auth/UserRevokeRole", Root, Writes),
	method("/etcdserverpb.Auth/RoleAdd", Root, Writes),
	method("/etcdserverpb.Auth/RoleGet", Root, Reads),
	method("/etcdserverpb.Auth/RoleList", Root, Reads),
	method("/etcdserverpb.Auth/RoleDelete", Root, Writes),
	method("/etcdserverpb.Auth/RoleGrantPermission", Root, Writes),
	method("/etcdserverpb.Auth/RoleRevokePermission", Root, Writes),
	{Protocol: GRPC, Pattern: "/grpc.health.v1.Health/Check", Read: Public, Write: Public, Label: "grpc", Exempt: true, Starting: Served},
	{Protocol: GRPC, Pattern: "/grpc.health.v1.Health/List", Read: Public, Write: Public, Label: "grpc", Exempt: true, Starting: Served},
	{Protocol: GRPC, Pattern: "/grpc.health.v1.Health/Watch", Read: Public, Write: Public, Label: "grpc", Starting: Served, Waits: Always, StreamsResponses: true},
	otherCall,

	NotFound,
}, useRoutes(), v3Routes()))

// The routes of requests that match no other.
var (
	NotFound  = &Route{Read: Public, Write: Public}
	otherCall = &Route{Protocol: GRPC, Read: Public, Write: Public, Label: "grpc", Streams: true, Exempt: true, Starting: Served}
)

// method returns the row of a gRPC method.
func method(name string, who Access, effect Effect) *Route {
	return &Route{Protocol: GRPC, Pattern: name, Read: who, Write: who, Label: "grpc", Effect: effect}
}

func (rt *Route) streamingResponses() *Route {
	rt.StreamsResponses = true
	return rt
}

func (rt *Route) backup() *Route {
	rt.Backup = true
	return rt
}

func (rt *Route) login() *Route {
	rt.Login = true
	return rt
}

func numbered(table []*Route) []*Route {
	for i, rt := range table {
		rt.Index = i
	}
	return table
}
