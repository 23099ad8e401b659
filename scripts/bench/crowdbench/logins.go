package main

import (
	"context"
	"encoding/base64"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"
	"golang.org/x/sync/errgroup"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	// users does not grow with -scale, because adding thousands takes longer than their logins.
	users    = 700
	password = "benchmark"
	// bcryptCost takes an eighth of the default's time. The logins still queue for seconds.
	bcryptCost = 7
)

func userName(i int) string { return fmt.Sprint("user", i) }

// logIn lets n clients log in at once. The users are spread evenly over them.
func logIn(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	member := c.Members[0]
	if err := enableAuth(ctx, member); err != nil {
		return err
	}
	conns, err := dialGRPC(ctx, member, n)
	if err != nil {
		return err
	}
	t.atOnce(n, func(i int) error {
		_, err := pb.NewAuthClient(conns[i]).Authenticate(ctx, &pb.AuthenticateRequest{Name: userName(i % users), Password: password})
		return err
	})
	return nil
}

// enableAuth adds root and the other users. They share one hash, so that the member need not compute any.
func enableAuth(ctx context.Context, member *procs.Member) error {
	conns, err := dialGRPC(ctx, member, 1)
	if err != nil {
		return err
	}
	auth := pb.NewAuthClient(conns[0])
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcryptCost)
	if err != nil {
		return err
	}
	add := func(name string) error {
		_, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, HashedPassword: base64.StdEncoding.EncodeToString(hash)})
		return err
	}
	var adding errgroup.Group
	adding.SetLimit(32) // enough to share the syncs, and too few to raise the peak
	adding.Go(func() error { return add("root") })
	for i := range users {
		adding.Go(func() error { return add(userName(i)) })
	}
	if err := adding.Wait(); err != nil {
		return fmt.Errorf("add a user: %w", err)
	}
	if _, err := auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}); err != nil {
		return err
	}
	_, err = auth.AuthEnable(ctx, &pb.AuthEnableRequest{})
	return err
}
