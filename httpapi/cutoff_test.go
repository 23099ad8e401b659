package httpapi_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/backup"
)

// backupClient takes backups of a member with survivorKeys keys in each API.
type backupClient struct {
	*apitest.GRPCClient
	address string
}

const survivorKeys = 8

// logIn waits as long as etcdctl does.
func (c backupClient) logIn(user, password string) (string, error) {
	ctx, cancel := context.WithTimeout(c.T.Context(), 2*time.Second)
	defer cancel()
	resp, err := pb.NewAuthClient(c).Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: password})
	return resp.GetToken(), err
}

func (c backupClient) snapshot(token string) (file []byte, marked bool, err error) {
	stream, err := pb.NewMaintenanceClient(c).Snapshot(metadata.AppendToOutgoingContext(c.T.Context(), "token", token), &pb.SnapshotRequest{})
	for err == nil {
		var chunk *pb.SnapshotResponse
		chunk, err = stream.Recv()
		file = append(file, chunk.GetBlob()...)
	}
	if !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	header, err := stream.Header()
	return file, len(header.Get(backup.NoQuorumHeader)) > 0, err
}

// expectBoth takes a snapshot and a backup. Each must have all keys, and say whether there was a quorum.
func (c backupClient) expectBoth(token string, noQuorum bool) {
	c.T.Helper()
	snapshot, snapshotMarked, err := c.snapshot(token)
	if err != nil {
		c.T.Fatal(err)
	}
	header, file := apitest.Expect(c.T, c.address, "GET /v2/backup?stale=true", "", 200, "", apitest.Basic("root:pw"))
	for data, marked := range map[string]bool{string(snapshot): snapshotMarked, file: header.Get(backup.NoQuorumHeader) == "true"} {
		found, err := offline.VerifyBackup(c.T.Context(), bytes.NewReader([]byte(data)))
		if err != nil || found.Nodes != survivorKeys || found.FlatKeys != survivorKeys || !found.FlatUsers.Enabled || found.NoQuorum != noQuorum || marked != noQuorum {
			c.T.Fatalf("got %+v, marked %v, %v; want all keys, and NoQuorum %v", found, marked, err, noQuorum)
		}
	}
}

// expectOwnCopyForRoot checks a member that is cut off, with tokens from before.
func (c backupClient) expectOwnCopyForRoot(root, app string) {
	c.T.Helper()
	c.expectBoth(root, true)
	fresh, err := c.logIn("root", "pw")
	if err != nil {
		c.T.Fatal(err)
	}
	c.expectBoth(fresh, true)
	for token, want := range map[string]string{app: "permission denied", "": "user name is empty", "x": "invalid auth token"} {
		if _, _, err := c.snapshot(token); err == nil || !strings.Contains(err.Error(), want) {
			c.T.Errorf("a snapshot for the token %q: %v, want %s", token, err, want)
		}
	}
	for _, login := range [][2]string{{"root", "wrong"}, {"app", "pw"}} {
		if _, err := c.logIn(login[0], login[1]); err == nil {
			c.T.Errorf("%v has logged in", login)
		}
	}
	apitest.Expect(c.T, c.address, "GET /v2/backup", "", 503, "stale=true", apitest.Basic("root:pw"))
	apitest.Expect(c.T, c.address, "GET /v2/backup?stale=true", "", 401, "", apitest.Basic("app:pw"))
	apitest.Expect(c.T, c.address, "GET /v2/backup?stale=true", "", 401, "")
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(c.T.Context(), "token", fresh), time.Second)
	defer cancel()
	if _, err := pb.NewKVClient(c).Range(ctx, &pb.RangeRequest{Key: []byte("k0"), Serializable: true}); err == nil {
		c.T.Error("the token is good for more than a snapshot")
	}
}

// fillSurvivor writes the keys, and enables v3's auth with the users root and app.
func fillSurvivor(t *testing.T, node *cluster.Node, address string) {
	t.Helper()
	space := apitest.AwaitV3(t, node)
	for i := range survivorKeys {
		apitest.Expect(t, address, fmt.Sprint("PUT /v2/keys/k", i, "?value=v"), "", 201, "")
		if _, err := space.Put(t.Context(), &pb.PutRequest{Key: fmt.Append(nil, "k", i)}); err != nil {
			t.Fatal(err)
		}
	}
	hash, _ := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	for _, c := range []v3auth.Command{
		{Op: v3auth.OpAddUser, User: "root", Hash: string(hash)}, {Op: v3auth.OpGrantRole, User: "root", Role: v3auth.Root},
		{Op: v3auth.OpAddUser, User: "app", Hash: string(hash)}, {Op: v3auth.OpEnable},
	} {
		apitest.TwoAPIs{Node: node, T: t}.ChangeV3(c)
	}
}

func TestBackupWithoutAQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, log := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2}), new(simtest.Log)
		connect := func(address string) backupClient { return backupClient{apitest.DialGRPC(t, address), address} }
		i := 0 // a follower, so that stopping the leader leaves it a quorum
		leader := 1
		for j, n := range c.Nodes {
			if s := n.Status(); s.Meta.Leader == s.ID {
				leader, i = j, (j+1)%3
			}
		}
		third := 3 - i - leader
		m := connect(apitest.ServeMember(t, c, i, httpapi.Config{Logger: zerolog.New(log)}))
		fillSurvivor(t, c.Nodes[i], m.address)
		root, _ := m.logIn("root", "pw")
		app, _ := m.logIn("app", "pw")
		apitest.Expect(t, m.address, "GET /v2/backup?stale=perhaps", "", 400, "stale")
		apitest.Expect(t, m.address, "GET /v2/backup?atTime=10m", "", 400, "witan replay")

		// An election over a slow link is no loss of the quorum.
		c.Host(i).SetLink(c.Host(third), simtest.Link{Delay: 150 * time.Millisecond})
		simtest.Partition([]*simtest.Host{c.Host(leader)}, []*simtest.Host{c.Host(i), c.Host(third)})
		m.expectBoth(root, false)

		simtest.Partition([]*simtest.Host{c.Host(i)}, []*simtest.Host{c.Host(leader), c.Host(third)})
		began := time.Now()
		m.expectBoth(root, true)
		if took := time.Since(began); took > 5*time.Second || len(log.With("warn", "a backup of its own copy")) != 2 {
			t.Errorf("the backups took %v, and the log is\n%s", took, log)
		}
		m.expectOwnCopyForRoot(root, app)

		// It restarts alone.
		c.Stop(i)
		server, config := httpapi.NewStartingServer(httpapi.Config{BcryptCost: bcrypt.MinCost}), *c.Config(i)
		config.Opened = server.Opened
		m = connect(apitest.Run(t, server))
		opened := make(chan error, 1)
		go func() {
			var err error
			c.Nodes[i], err = cluster.Open(t.Context(), config)
			opened <- err
		}()
		time.Sleep(100 * time.Millisecond) // it has opened its stores
		m.expectOwnCopyForRoot(root, app)

		simtest.Of(t).Heal()
		if err := <-opened; err != nil {
			t.Fatal(err)
		}
		server.Start(c.Nodes[i])
		m.expectBoth(root, false)
	})
}
