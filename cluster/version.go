package cluster

import "strings"

// Versions is the body of /version on the client port and on the peer port (docs/internals/v2-contract.md §4.4).
type Versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// VersionsOf returns the Versions for a server version. The cluster version has patch level 0.
func VersionsOf(server string) Versions {
	v := Versions{Server: server, Cluster: server}
	if parts := strings.SplitN(server, ".", 3); len(parts) == 3 {
		v.Cluster = parts[0] + "." + parts[1] + ".0"
	}
	return v
}
