package cluster_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/freeport"
	"github.com/witan-kv/witan/internal/simtest"
	"github.com/witan-kv/witan/store"
)

// bulk stands for a value that takes very long on a slow link.
var bulk = strings.Repeat("bulk", 64)

// slowLink is a proxy before a peer port. A connection that carries bulk delivers nothing more until the test
// ends. It answers with keepalives, as one does on which a long frame is arriving.
type slowLink struct {
	ctx  context.Context
	held atomic.Int64 // connections
}

// behindSlowLink puts a slowLink before a member that has not started.
func behindSlowLink(t *testing.T, c *clustertest.Cluster, member int) *slowLink {
	t.Helper()
	cfg, target := c.Config(member), freeport.Address(t)
	listener, err := net.Listen("tcp", strings.TrimPrefix(cfg.ListenPeerURLs[0], "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	cfg.ListenPeerURLs = []string{"http://" + target}
	l := &slowLink{ctx: t.Context()}
	go func() {
		for {
			from, err := listener.Accept()
			if err != nil {
				return
			}
			go l.serve(from, target)
		}
	}()
	return l
}

func (l *slowLink) serve(from net.Conn, target string) {
	defer from.Close()
	to, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer to.Close()
	go func() {
		_, _ = io.Copy(from, to)
		from.Close()
	}()
	buf := make([]byte, 64<<10)
	for held := false; !held || l.ctx.Err() == nil; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		if !held && bytes.Contains(buf[:n], []byte(bulk[:64])) {
			held = true
			l.held.Add(1)
		}
		if held {
			_, _ = from.Write([]byte{1})
		} else {
			_, _ = to.Write(buf[:n])
		}
	}
}

func TestRenewalsPassWritesOnASlowLink(t *testing.T) {
	t.Parallel()
	const leader, follower, third = 0, 1, 2
	for name, way := range map[string]struct{ writer, receiver int }{"to the follower": {leader, follower}, "to the leader": {follower, leader}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := clustertest.Prepare(t, clustertest.Options{Members: 3})
			link := behindSlowLink(t, c, way.receiver)
			c.Restart(leader, follower, third)
			slow := c.Nodes[follower]
			enableFlatAuth(t, slow)
			space := spaceOf(t, slow)
			lease, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: 600})
			if err != nil {
				t.Fatal(err)
			}
			mustDo(t, slow, withTTL("/held", 600, false))
			clustertest.Eventually(t, "a member leads all groups", c.Nodes[leader].LeadAll)

			ctx, leave := context.WithCancel(t.Context())
			var writer sync.WaitGroup
			defer writer.Wait()
			defer leave()
			writer.Go(func() {
				_, _ = c.Nodes[way.writer].Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey("/bulk"), Value: bulk}, 0)
			})
			clustertest.Eventually(t, "the write is on the link", func() bool { return link.held.Load() > 0 })
			mustDo(t, c.Nodes[third], withTTL("/timer", 2, false)) // it outlasts an election timeout, and a lease on the users and roles
			clustertest.Eventually(t, "the timer has expired", func() bool {
				over := !exists(t, c.Nodes[third], "/timer")
				if _, err := slow.FlatAuth(t.Context()); err != nil {
					t.Fatalf("users and roles: %v", err)
				}
				if renewed, err := space.LeaseKeepAlive(t.Context(), lease.ID); err != nil || renewed[0].TTL != 600 {
					t.Fatalf("renewed %v, %v", renewed, err)
				}
				mustDo(t, slow, withTTL("/held", 500, true))
				return over
			})
		})
	}
}

func TestStalledLeaderIsNotAnnounced(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		clustertest.Eventually(t, "a member leads all groups", c.Nodes[0].LeadAll)
		mustPut(t, c.Nodes[1], "/before", "")
		c.Host(0).StallDisk()
		ctx, leave := context.WithCancel(t.Context())
		var writer sync.WaitGroup
		writer.Go(func() { _, _ = c.Nodes[0].Do(ctx, withTTL("/stalled", 600, false), 0) })
		clustertest.Eventually(t, "there is no leader", func() bool { return c.Nodes[1].Status().Groups[0].Leader == 0 })
		leave()
		writer.Wait()
	})
}
