package harness

import (
	"context"
	"crypto/tls"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

// BootKeyed founds a cluster of one member with a cluster key, and waits until it serves v2. Its only user is root.
func (r *Run) BootKeyed(ctx context.Context, c procs.Config) error {
	key, err := clusterkey.New()
	if err != nil {
		return err
	}
	encoded, err := key.Encode()
	if err != nil {
		return err
	}
	flags, err := secure.KeyFlags(c.Dir, encoded)
	if err != nil {
		return err
	}
	c.Members, c.HTTPS, c.Extra = 1, true, slices.Concat(flags, c.Extra)
	if c.Links != nil { // the proxies pass for members
		cert, err := key.Peers.Issue(clusterkey.Peer([]string{"127.0.0.1"}), time.Now(), clusterkey.Skew)
		if err != nil {
			return err
		}
		c.Links.TLS = &tls.Config{Certificates: []tls.Certificate{*cert}, InsecureSkipVerify: true}
	}
	if err := r.prepare(c); err != nil {
		return err
	}
	first := r.Cluster.Members[0]
	if err := first.Init(ctx, c.Dir); err != nil {
		return err
	}
	return r.Restart(ctx, first)
}
