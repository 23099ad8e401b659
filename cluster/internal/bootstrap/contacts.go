package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
)

// Contacts returns the URLs of InitialCluster that this member does not advertise.
func (c *Config) Contacts() (urls []string) {
	for _, p := range c.InitialCluster {
		urls = append(urls, p.URLs...)
	}
	return slices.DeleteFunc(urls, func(u string) bool { return slices.Contains(c.PeerURLs, u) })
}

// ErrEarlyCopy is a part of CheckNoRival's error if the other cluster has grown from the same founding.
var ErrEarlyCopy = errors.New("the data directory is a copy of that cluster's first member, from before the others joined; " +
	"put this machine's newest data back, or move the directory aside and start again")

// CheckNoRival returns an error if a cluster of at least minSize members runs at a contact. It is for the only
// member of a cluster, and holds only if own has been that member's table throughout the call.
func (c *Config) CheckNoRival(ctx context.Context, id *datadir.Identity, own []peer.Member, minSize int) error {
	for _, r := range c.query(ctx, c.Contacts(), c.queryTimeout()) {
		// A contact may be another name of this machine. A clone has the same ids, but publishes other URLs.
		self := !r.foreignTo(id) && reflect.DeepEqual(r.Members, own)
		// A member whose stored URLs lack TLS is in its first start with the key, and is the one to give way.
		if !self && len(r.Members) >= minSize && slices.ContainsFunc(urlsOf(r.Members), c.hasSchemeOf) {
			err := fmt.Errorf("cluster: this member has never had a peer, and does not serve beside the cluster that --join names at %s (%s)", r.url, describeMembers(r.Members))
			if len(r.Members) > 1 && r.Founding != 0 && r.Founding == id.BootstrapID {
				err = fmt.Errorf("%w; %w", err, ErrEarlyCopy)
			}
			return err
		}
	}
	return nil
}

// FindsOtherCluster reports whether a contact belongs to a cluster that the flags describe, but that is not this member's.
func (c *Config) FindsOtherCluster(ctx context.Context, id *datadir.Identity) bool {
	return slices.ContainsFunc(c.query(ctx, c.Contacts(), c.queryTimeout()), func(r response) bool { return r.foreignTo(id) && c.recognizes(r) })
}

// Locate returns the contacts at which other members of this cluster respond, by member.
func (c *Config) Locate(ctx context.Context, id *datadir.Identity) map[uint64][]string {
	found := map[uint64][]string{}
	for _, r := range c.query(ctx, c.Contacts(), c.queryTimeout()) {
		if !r.foreignTo(id) && r.Member != id.MemberID {
			found[r.Member] = append(found[r.Member], r.url)
		}
	}
	return found
}

// whereabouts returns the URLs at which the contacts place the member with this identity. It waits only briefly,
// because a machine that is down delays each start.
func (c *Config) whereabouts(ctx context.Context, id *datadir.Identity, contacts []string) (urls []string) {
	for _, r := range c.query(ctx, contacts, c.BriefTimeout()) {
		if r.foreignTo(id) || len(r.Members) == 1 { // a clone that serves alone has no vote in this member's cluster
			continue
		}
		if r.Member == id.MemberID {
			urls = append(urls, r.url)
		}
		for _, m := range r.Members {
			if m.ID == id.MemberID {
				urls = append(urls, m.PeerURLs...)
			}
		}
	}
	return urls
}
