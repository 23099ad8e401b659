package route

// Paths that other packages take apart or name.
const (
	Keys    = "/v2/keys" // Path maps every key to it
	History = "/v2/history"
	Members = "/v2/members"
)

// Other is the label of routes without one, and of unknown paths.
const Other = "other"

// Table lists the routes. It must not be modified. A server answers 404 for a route to which it
// binds no handler, and a gateway forwards it.
var Table = numbered(append([]*Route{
	// etcd's v2 API.
	{Pattern: Keys, Methods: "HEAD,GET,PUT,POST,DELETE", Read: ByKey, Write: ByKey, Label: "/v2/keys", Waits: Parked},
	{Pattern: Members, Methods: "GET,POST,DELETE,PUT", Read: Public, Write: Root, Label: "/v2/members"},
	{Pattern: Members + "/*", Methods: "GET,POST,DELETE,PUT", Read: Public, Write: Root, Label: "/v2/members"},
	{Pattern: "/v2/machines", Methods: "GET,HEAD", Read: Public, Write: Public, Label: "/v2/machines"},
	{Pattern: "/v2/stats/store", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats"},
	{Pattern: "/v2/stats/self", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats"},
	{Pattern: "/v2/stats/leader", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats"},
	{Pattern: "/v2/auth/enable", Methods: "GET,PUT,DELETE", Read: Public, Write: Root, Label: "/v2/auth"},
	{Pattern: "/v2/auth/users", Methods: "GET", Read: Root, Write: Root, Label: "/v2/auth"},
	{Pattern: "/v2/auth/users/*", Read: Root, Write: Root, Label: "/v2/auth"}, // the methods depend on the rest of the path
	{Pattern: "/v2/auth/roles", Methods: "GET", Read: Root, Write: Root, Label: "/v2/auth"},
	{Pattern: "/v2/auth/roles/*", Read: Root, Write: Root, Label: "/v2/auth"},
	{Pattern: "/v2/config/local/proxy", Methods: "GET", Read: Public, Write: Public, Label: "/v2/config"}, // only on gateways

	// Additions to v2.
	{Pattern: "/v2/batch", Methods: "POST", Read: ByKey, Write: ByKey, Label: "/v2/batch"},
	{Pattern: History + "/*", Methods: "GET", Read: ByKey, Write: ByKey, Label: "/v2/history"},
	{Pattern: "/v2/events", Methods: "GET", Read: ByKey, Write: ByKey, Label: "/v2/events", Waits: InHandler},
	{Pattern: "/v2/search", Methods: "GET", Read: ByKey, Write: ByKey, Label: "/v2/search"},
	{Pattern: "/v2/backup", Methods: "GET", Read: Root, Write: Root, Label: "/v2/backup"},
	{Pattern: "/v2/stats/groups", Methods: "GET", Read: Public, Write: Public, Label: "/v2/stats"},
	{Pattern: "/v2/auth/whoami", Methods: "GET", Read: AnyCaller, Write: Public, Label: "/v2/auth"},

	// Documentation.
	{Pattern: "/", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/openapi.yaml", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/openapi.json", Methods: "GET", Read: Public, Write: Public},
	{Pattern: "/docs", Methods: "GET", Read: Public, Write: Public, Label: "/docs"},
	{Pattern: "/docs/", Methods: "GET", Read: Public, Write: Public, Label: "/docs"},
	{Pattern: "/docs/{file}", Methods: "GET", Read: Public, Write: Public, Label: "/docs"},

	// Monitoring and debugging.
	{Pattern: "/version", Methods: "GET", Read: Public, Write: Public, Label: "/version", Exempt: true},
	{Pattern: "/health", Methods: "GET", Read: Public, Write: Public, Label: "/health", Exempt: true, Starting: Unhealthy},
	{Pattern: "/livez", Methods: "GET", Read: Public, Write: Public, Label: "/livez", Exempt: true, Starting: Served},
	{Pattern: "/readyz", Methods: "GET", Read: Public, Write: Public, Label: "/readyz", Exempt: true, Starting: NotReady},
	{Pattern: "/metrics", Methods: "GET", Read: Public, Write: Public, Label: "/metrics", Exempt: true, Starting: Served},
	{Pattern: "/config/local/log", Methods: "PUT", Read: Root, Write: Root, Label: "/config"},
	{Pattern: "/debug/pprof/*", Methods: "GET", Read: Root, Write: Root, Label: "/debug"},

	// etcd's v3 API; see package v3compat. Any other call gets a hint, or is a health check.
	{Protocol: GRPC, Pattern: "/etcdserverpb.Cluster/MemberList", Read: Public, Write: Public, Label: "grpc", Streams: true},
	{Protocol: GRPC, Pattern: "/etcdserverpb.Maintenance/Status", Read: Public, Write: Public, Label: "grpc", Streams: true},
	otherCall,

	otherHTTP2,
	NotFound,
}, v3Routes()...))

// The routes of requests that match no other.
var (
	NotFound   = &Route{Read: Public, Write: Public}
	otherCall  = &Route{Protocol: GRPC, Read: Public, Write: Public, Label: "grpc", Streams: true, Exempt: true, Starting: Served}
	otherHTTP2 = &Route{Protocol: HTTP2, Read: Public, Write: Public, Streams: true, Exempt: true, Starting: Served}
)

func numbered(table []*Route) []*Route {
	for i, rt := range table {
		rt.Index = i
	}
	return table
}
