package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// The leases that fillSpace grants.
const (
	leaseWithKey = -7
	leaseAlone   = 8
	filledTTL    = 1000
)

// fillSpace writes three keys and two leases, and returns the revision.
func fillSpace(t *testing.T, s v3kv.Space) int64 {
	t.Helper()
	for _, id := range []int64{leaseWithKey, leaseAlone} {
		if _, err := s.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: id, TTL: filledTTL}); err != nil {
			t.Fatal(err)
		}
	}
	nodetest.V3Put(t, s, "twice", "1", 0)
	nodetest.V3Put(t, s, "leased", strings.Repeat("large", 1<<15), leaseWithKey)
	nodetest.V3Put(t, s, "\x00\xff", "", 0)
	return nodetest.V3Put(t, s, "twice", "2", 0)
}

// spaceKeys returns all keys at a revision, or the present ones.
func spaceKeys(t *testing.T, s v3kv.Space, revision int64) []*mvccpb.KeyValue {
	t.Helper()
	r, err := s.Range(t.Context(), &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: revision}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r.Kvs
}

func sameKeys(a, b []*mvccpb.KeyValue) bool {
	return slices.EqualFunc(a, b, func(x, y *mvccpb.KeyValue) bool { return proto.Equal(x, y) })
}

// checkContinues checks that a member has the keys and the leases of fillSpace, and is at least a billion revisions on.
func checkContinues(t *testing.T, n *cluster.Node, want []*mvccpb.KeyValue, old int64) {
	t.Helper()
	s := nodetest.Space(t, n)
	first := s.Header().Revision
	if first < old+offline.DefaultIndexBump {
		t.Errorf("revision %d follows %d", first, old)
	}
	if got := spaceKeys(t, s, first); !sameKeys(got, want) {
		t.Errorf("it has the keys %.200v, want %.200v", got, want)
	}
	if !nodetest.IsCompacted(t, s, old) || !nodetest.IsCompacted(t, s, first-1) {
		t.Errorf("the revisions from %d to %d are not compacted", old, first-1)
	}
	for id, keys := range map[int64]int{leaseWithKey: 1, leaseAlone: 0} {
		r, err := s.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
		if err != nil || r.GrantedTTL != filledTTL || r.TTL < filledTTL/2 || r.TTL > filledTTL || len(r.Keys) != keys {
			t.Errorf("lease %d: %v, %v", id, r, err)
		}
	}
}

func TestV3SpaceIsRestored(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Start(t, clustertest.Options{})
		s := nodetest.Space(t, old.Nodes[0])
		revision := fillSpace(t, s)
		want := spaceKeys(t, s, 0)
		file, _ := clustertest.Backup(t, old.Nodes[0])
		nodetest.V3Put(t, s, "after the backup", "", 0)
		if r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err != nil || r.FlatKeys != 3 || r.Leases != 2 || r.Revision != revision {
			t.Fatalf("%+v, %v", r, err)
		}

		c := clustertest.Restore(t, clustertest.Options{Members: 2}, file)
		c.Join(0) // the log lacks the keys, so it needs a snapshot
		for i, n := range c.Nodes {
			checkContinues(t, n, want, revision)
			if !identity(t, c, i).ClaimsV3 {
				t.Errorf("member %d does not know that the old cluster claimed etcd 3", i)
			}
		}
		s = nodetest.Space(t, c.Nodes[2])
		first := s.Header().Revision
		r, err := s.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: leaseWithKey})
		if err != nil || r.Header.Revision != first+1 || nodetest.V3Get(t, s, "leased") != nil {
			t.Errorf("the end of a restored lease: %v, %v", r, err)
		}
		clustertest.SameHashes(t, c)

		for _, limit := range []int{formats.ClusterInitial, formats.ClusterGroups} {
			held := clustertest.Prepare(t, clustertest.Options{}).Config(0)
			held.MaxClusterVersion = limit
			if _, err := offline.Restore(t.Context(), held.Offline(), bytes.NewReader(file), 0); err == nil || !strings.Contains(err.Error(), "--max-cluster-version") {
				t.Errorf("a restore at version %d: %v", limit, err)
			}
		}
	})
}

// The users of v3 are in a backup even if it has no v3 keys.
func TestV3UsersAloneAreRestored(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Start(t, clustertest.Options{}).Nodes[0]
		nodetest.Space(t, old)
		want, err := old.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddUser, User: "app", Hash: "hash"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		file, _ := clustertest.Backup(t, old)
		if r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err != nil || r.HasFlat || r.FlatUsers != (offline.UserReport{Users: 1}) {
			t.Errorf("%+v, %v", r, err)
		}
		if got, err := clustertest.Restore(t, clustertest.Options{}, file).Nodes[0].FlatAuth(t.Context()); err != nil || got.Encode() != want.Renumbered(got.Version).Encode() {
			t.Errorf("got %+v, %v; want %s", got, err, want.Encode())
		}
	})
}

// A backup without keys and leases of v3 has a format of 0.2.0. The cluster that is restored
// from it still uses no revision of the old one again.
func TestRestoreWithoutV3DataReusesNoRevision(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Prepare(t, clustertest.Options{})
		old.Config(0).MaxClusterVersion = 1
		old.Restart(0)
		before, _ := clustertest.Backup(t, old.Nodes[0])
		old.Stop(0)
		old.Config(0).MaxClusterVersion = 0
		old.Restart(0)
		s := nodetest.Space(t, old.Nodes[0])
		for range 20 { // more than the tree has indexes
			nodetest.V3Put(t, s, "gone", "", 0)
		}
		deleted, err := s.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("gone")}, nil)
		if err != nil {
			t.Fatal(err)
		}
		emptied, _ := clustertest.Backup(t, old.Nodes[0])

		for _, tt := range []struct {
			name  string
			file  []byte
			above int64
		}{
			{"of version 1", before, 0},
			{"emptied", emptied, deleted.Header.Revision},
		} {
			if !bytes.Contains(tt.file[:512], []byte(`"witan-backup/1"`)) {
				t.Errorf("%s: the header is %q", tt.name, tt.file[:512])
			}
			c := clustertest.Prepare(t, clustertest.Options{})
			cfg := c.Config(0).Offline()
			cfg.MaxClusterVersion = formats.ClusterContinuity
			if _, err := offline.Restore(t.Context(), cfg, bytes.NewReader(tt.file), offline.DefaultIndexBump); err != nil {
				t.Fatal(err)
			}
			if id := identity(t, c, 0); id.Required() != formats.ClusterContinuity || id.ClaimsV3 { // the old cluster began at version 1
				t.Errorf("%s: the identity is %+v", tt.name, id)
			}
			c.Restart(0)
			s := nodetest.Space(t, c.Nodes[0])
			if first := nodetest.V3Put(t, s, "new", "", 0); first <= tt.above+offline.DefaultIndexBump || !nodetest.IsCompacted(t, s, first-2) {
				t.Errorf("%s: the first write has revision %d", tt.name, first)
			}
			c.Join(0)
			clustertest.SameHashes(t, c)
		}
	})
}

func TestBackupIsOfOneRevision(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		s := nodetest.Space(t, c.Nodes[0])
		for i := range 50 {
			nodetest.V3Put(t, s, fmt.Sprint(i), "old", 0)
		}
		want := spaceKeys(t, s, 0)
		b, err := c.Nodes[0].OpenBackup(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		if _, err := s.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}, nil); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Compact(t.Context(), &pb.CompactionRequest{Revision: nodetest.V3Put(t, s, "0", "new", 0), Physical: true}); err != nil {
			t.Fatal(err)
		}
		var file bytes.Buffer
		if err := errors.Join(s.Defragment(t.Context()), b.WriteTo(&file, nil)); err != nil {
			t.Fatal(err)
		}
		restored := clustertest.Restore(t, clustertest.Options{}, file.Bytes())
		if got := spaceKeys(t, nodetest.Space(t, restored.Nodes[0]), 0); !sameKeys(got, want) {
			t.Errorf("it has the keys %v, want %v", got, want)
		}
	})
}

func TestV3SpaceIsRecovered(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		s := nodetest.Space(t, c.Nodes[0])
		revision := fillSpace(t, s)
		want := spaceKeys(t, nodetest.Space(t, c.Nodes[2]), 0)
		c.Stop(2)
		nodetest.V3Put(t, s, "lost", "", 0)
		c.Stop(0)
		c.Stop(1)

		cfg := c.Config(2).Offline()
		found, err := offline.Survey(t.Context(), offline.Config{}, []string{c.Config(0).DataDir, cfg.DataDir})
		if err != nil || found[0].Missing.Count != 0 || found[0].FlatKeys != 4 {
			t.Fatalf("%+v, %v", found, err)
		}
		if behind := found[1]; behind.Revision != revision || behind.FlatKeys != 3 || behind.Leases != 2 || !slices.Equal(behind.Missing.Keys, []string{"v3:lost"}) {
			t.Errorf("%+v", behind)
		}
		if r, err := offline.Recover(t.Context(), cfg); err != nil || r.FlatKeys != 3 || r.Leases != 2 || r.Revision != int64(r.FirstIndex) {
			t.Fatalf("%+v, %v", r, err)
		}
		if r, err := offline.VerifyDir(cfg); err != nil || len(r.Added) != 1 || r.Added[0].Nodes != 3 || r.Added[0].WithTTL != 2 {
			t.Fatalf("%+v, %v", r, err)
		}
		c.Restart(2)
		checkContinues(t, c.Nodes[2], want, revision)
		checkContinues(t, c.Nodes[c.Join(2)], want, revision)
	})
}
