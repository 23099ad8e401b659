package workload

import (
	"context"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// v3User is a user of the v3 API, and its role. Without auth it makes no difference.
type v3User string

const (
	v3Root    v3User = "root"
	v3Worker  v3User = "worker"  // reads and writes under the prefixes of the workload
	v3Reader  v3User = "reader"  // reads all keys
	v3Visitor v3User = "visitor" // has only what the revoker grants it for a moment
)

func (u v3User) password() string {
	if u == v3Root {
		return secure.RootPassword()
	}
	return secure.Password
}

// TokenTTL is longer than any run, whatever its clocks do. So each user logs in once, and a member that
// ever rejects the token is wrong.
const TokenTTL = 30 * 24 * time.Hour

// BootSecure boots a cluster with mutual TLS on all ports, and with users on each API that is tested.
func (d *Driver) BootSecure(ctx context.Context, c procs.Config) error {
	if !d.Config.V3 {
		return d.Run.BootSecure(ctx, c)
	}
	if err := d.Run.BootSecure(ctx, withTokenTTL(c)); err != nil {
		return err
	}
	return d.AddUsers(ctx)
}

// BootKeyed founds a cluster of one member with a cluster key. The users of v3 guard both APIs.
func (d *Driver) BootKeyed(ctx context.Context, c procs.Config) error {
	if err := d.Run.BootKeyed(ctx, withTokenTTL(c)); err != nil {
		return err
	}
	if err := d.AddUsers(ctx); err != nil {
		return err
	}
	return d.asRoot(ctx, func(ctx context.Context, conn *apiclient.V3) error {
		return conn.Permit(ctx, secure.User, authpb.Permission_READWRITE, "/")
	})
}

func withTokenTTL(c procs.Config) procs.Config {
	c.Extra = append([]string{fmt.Sprintf("--auth-token-ttl=%.0f", TokenTTL.Seconds())}, c.Extra...)
	return c
}

// AddUsers gives a cluster that has a root the users of v3, and logs them in.
func (d *Driver) AddUsers(ctx context.Context) error {
	d.tokens = map[v3User]string{}
	for _, step := range []func(context.Context, *apiclient.V3) error{
		d.login(v3Root), addV3Users, // until v3 has its own root, v2's opens it
		func(ctx context.Context, conn *apiclient.V3) error {
			if status, err := conn.AuthStatus(ctx, &pb.AuthStatusRequest{}); err != nil || status.Enabled {
				return err
			}
			_, err := conn.AuthEnable(ctx, &pb.AuthEnableRequest{})
			return err
		},
		d.login(v3Root), d.login(v3Worker), d.login(v3Reader), d.login(v3Visitor),
	} {
		if err := d.Retry(ctx, harness.ConvergeTimeout, func(ctx context.Context) error { return d.asRoot(ctx, step) }); err != nil {
			return fmt.Errorf("enable v3's auth: %w", err)
		}
	}
	if d.Cluster != nil {
		d.Cluster.SetToken(d.tokens[v3Root])
	}
	return nil
}

// asRoot calls do with a new connection to the first member.
func (d *Driver) asRoot(ctx context.Context, do func(context.Context, *apiclient.V3) error) error {
	conn, err := d.Endpoints.DialV3(ctx, d.ClientURLs()[0], d.tokens[v3Root])
	if err != nil {
		return err
	}
	defer conn.Close()
	return do(ctx, conn)
}

// login returns a step that gets the token of a user.
func (d *Driver) login(user v3User) func(context.Context, *apiclient.V3) error {
	return func(ctx context.Context, conn *apiclient.V3) (err error) {
		d.tokens[user], err = conn.Login(ctx, string(user), user.password())
		return err
	}
}

// addV3Users makes the users and their roles. It may be repeated after an error.
func addV3Users(ctx context.Context, conn *apiclient.V3) error {
	for _, user := range []v3User{v3Root, v3Worker, v3Reader, v3Visitor} {
		if err := conn.AddUser(ctx, string(user), user.password()); err != nil {
			return err
		}
	}
	for _, prefix := range []string{v3Keys, v3Leased, v3Queues, v3Guarded, v3Markers} {
		if err := conn.Permit(ctx, string(v3Worker), authpb.Permission_READWRITE, prefix); err != nil {
			return err
		}
	}
	return conn.Permit(ctx, string(v3Reader), authpb.Permission_READ, "")
}
