package main

import (
	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

// joinByKey changes the settings of a member with a cluster key, so that one command line serves every start.
// The member founds no cluster, whatever --initial-cluster-state says, and never serves without auth.
func joinByKey(node *cluster.Config, c *config.Config) {
	node.Join, node.RequireAuth = cluster.JoinOnly, true
	node.ReplaceLostSelf = c.ReplaceLostSelf || !c.IsSet("replace-lost-self")
	contacts := c.JoinURLs()
	for _, p := range c.Peers {
		for _, u := range p.URLs {
			if config.IsHTTPS(u) { // without TLS, the other side would need no key
				contacts = append(contacts, u)
			}
		}
	}
	node.InitialCluster = []cluster.Peer{{URLs: contacts}}
}
