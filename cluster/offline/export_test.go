package offline_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// exported runs an export into a new directory, and returns the snapshot. Nothing else may be left there.
func exported(t *testing.T, export func(*os.File) (offline.Exported, error)) ([]byte, offline.Exported) {
	t.Helper()
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, "snapshot.db"))
	must(t, err)
	defer func() { must(t, f.Close()) }()
	x, err := export(f)
	must(t, err)
	file, err := io.ReadAll(f)
	must(t, err)
	if left, _ := os.ReadDir(dir); len(left) != 1 || x.Bytes != int64(len(file)) {
		t.Errorf("it has left %v, and reports %d of %d bytes", left, x.Bytes, len(file))
	}
	return file, x
}

func exportDir(t *testing.T, dir string) ([]byte, offline.Exported) {
	t.Helper()
	return exported(t, func(f *os.File) (offline.Exported, error) {
		return offline.ExportDir(t.Context(), offline.Config{DataDir: dir}, f, "test")
	})
}

// restoredState restores a file for the first member of c, and returns the hashes of its stores and its directory.
func restoredState(t *testing.T, c *clustertest.Cluster, file []byte) (state, dir string) {
	t.Helper()
	cfg := c.Config(0).Offline()
	cfg.DataDir = t.TempDir()
	_, err := offline.Restore(t.Context(), cfg, bytes.NewReader(file), offline.DefaultIndexBump)
	must(t, err)
	r, err := offline.VerifyDir(cfg)
	must(t, err)
	for _, g := range append(r.Groups, r.Added[0].GroupReport) {
		state += fmt.Sprintf("%d keys, %d leases, index %d, hash %x; ", g.Nodes, g.WithTTL, g.Index, g.Hash)
	}
	return state, cfg.DataDir
}

func TestExport(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2})
		v3 := nodetest.Space(t, c.Nodes[0])
		lease, err := v3.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: 100})
		must(t, err)
		for i := range 6 {
			mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), "v")
			nodetest.V3Put(t, v3, fmt.Sprint(9-i), "v", lease.ID*int64(i%2))
		}
		time.Sleep(3 * time.Second) // the lease has less than its TTL left
		backup, _ := clustertest.Backup(t, c.Nodes[0])
		file, _ := exported(t, func(f *os.File) (offline.Exported, error) {
			return offline.Export(t.Context(), offline.Config{}, bytes.NewReader(backup), f)
		})
		want, _ := restoredState(t, c, backup)
		got, restored := restoredState(t, c, file)
		if got != want {
			t.Errorf("the export restores as %s and the backup as %s", got, want)
		}

		c.Stop(0)
		for name, dir := range map[string]string{"a stopped member": c.Config(0).DataDir, "a member that was only restored": restored} {
			file, _ := exportDir(t, dir)
			r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file))
			if err != nil || r.Nodes != 6 || r.FlatKeys != 6 || r.Leases != 1 || !r.Etcd.FromWitan || r.Etcd.RanInEtcd {
				t.Errorf("%s: %+v, %v", name, r, err)
			}
		}
	})
}

// A change of users that was acknowledged is in the export of a member that is killed at that moment.
func TestExportAfterCrashHasUsers(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for _, members := range []int{1, 3} {
		simtest.Run(t, func(t *testing.T) {
			c := clustertest.Start(t, clustertest.Options{Members: members})
			time.Sleep(10*time.Second + 70*time.Millisecond)
			_, _, err := c.Nodes[members-1].ChangeAuth(t.Context(), &v2auth.Command{Op: v2auth.OpCreateRole, Name: "last"})
			must(t, err)
			time.Sleep(10 * time.Millisecond) // no file is being written
			file, _ := exportDir(t, c.CopyData(members-1))
			if r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err != nil || !strings.Contains(r.Auth, "last") {
				t.Errorf("%d members: the users are %s, %v", members, r.Auth, err)
			}
		})
	}
}

func TestExportRaisesTheRevision(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		n := clustertest.Start(t, clustertest.Options{}).Nodes[0]
		revision := nodetest.V3Put(t, nodetest.Space(t, n), "k", "v", 0)
		backup, _ := clustertest.Backup(t, n)
		now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
		for keep, want := range map[bool]int64{true: revision, false: int64(origin.First(now, 0, zerolog.Nop()))} {
			cfg := offline.Config{KeepRevision: keep, Now: func() time.Time { return now }}
			file, x := exported(t, func(f *os.File) (offline.Exported, error) {
				return offline.Export(t.Context(), cfg, bytes.NewReader(backup), f)
			})
			status, err := offline.ReadSnapshotStatus(t.Context(), bytes.NewReader(file))
			if err != nil || status.Revision != want || x.EtcdRevision != want {
				t.Errorf("keep %t: the file has revision %d, and the report %d; want %d: %v", keep, status.Revision, x.EtcdRevision, want, err)
			}
		}
	})
}
