package main

import (
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
)

// The users of --auth. Each has a role of its name. That of appUser covers v3Keys.
const (
	rootUser     = "root"
	appUser      = "app"
	userPassword = "benchmark"
)

// authWorkloads returns the rows of --auth. Auth is disabled between their rounds.
func authWorkloads() []workload {
	small := parameters{members: 1, connections: 1, callers: usualConnections, keys: 10_000, valueSize: 64}
	row := func(name, label string, p parameters, m measurement) workload {
		return workload{name: name, label: label, series: "auth", parameters: p, prepare: addKeysAndUsers, measure: m}
	}
	return []workload{
		row("get", "get of {size}, {callers}", small, withAndWithoutAuth(loadV3(getV3(false)))),
		row("put", "put of {size}, {callers}", small, withAndWithoutAuth(loadV3(putV3(v3Keys)))),
		row("login", "a repeated login, {callers}", withCallers(small, 4), withAuth(loadV3(func(ctx context.Context, c *caller) error {
			_, err := logIn(ctx, c.auth, appUser)
			return err
		}))),
	}
}

// addKeysAndUsers is the preparation of all rows of --auth.
func addKeysAndUsers(ctx context.Context, t *target, p parameters) error {
	if t.keys > 0 {
		return nil
	}
	cs, err := dialV3(t.addrs(), 1, t.dialOptions...)
	if err != nil {
		return err
	}
	defer cs.close()
	auth := pb.NewAuthClient(cs[0])
	for _, name := range []string{rootUser, appUser} {
		if err := addUser(ctx, auth, name); err != nil {
			return fmt.Errorf("add the user %s: %w", name, err)
		}
	}
	keys := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte(v3Keys), RangeEnd: prefixEnd(v3Keys)}
	if _, err := auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: appUser, Perm: keys}); err != nil {
		return err
	}
	return fillV3(v3Keys)(ctx, t, p)
}

func addUser(ctx context.Context, auth pb.AuthClient, name string) error {
	if _, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: userPassword}); err != nil {
		return err
	}
	if _, err := auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name}); err != nil {
		return err
	}
	_, err := auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name})
	return err
}

func logIn(ctx context.Context, auth pb.AuthClient, user string) (token string, err error) {
	resp, err := auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: userPassword})
	return resp.GetToken(), err
}

func withToken(ctx context.Context, token string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
}

// withAuth returns m with auth enabled, and with the token of appUser in each call.
func withAuth(m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialV3(t.addrs(), 1)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		auth := pb.NewAuthClient(cs[0])
		if _, err := auth.AuthEnable(ctx, &pb.AuthEnableRequest{}); err != nil {
			return sample{}, err
		}
		token, err := logIn(ctx, auth, appUser)
		if err != nil {
			return sample{}, err
		}
		found, err := m(withToken(ctx, token), t, u)
		if err != nil {
			return sample{}, err
		}
		if token, err = logIn(ctx, auth, rootUser); err != nil {
			return sample{}, err
		}
		_, err = auth.AuthDisable(withToken(ctx, token), &pb.AuthDisableRequest{})
		return found, err
	}
}

// withAndWithoutAuth measures both on one server, since two processes differ by more than auth costs.
// They take turns at being first.
func withAndWithoutAuth(m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		// etcd's Go client sends this with every call. Without it the token would be the ninth header, from which on
		// grpc-go keeps a call's headers in a larger kind of map.
		ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataClientAPIVersionKey, "3.7")
		var found [2]sample
		for n := range found {
			i := (n + u.round) % len(found)
			var err error
			if found[i], err = [...]measurement{withAuth(m), m}[i](ctx, t, u); err != nil {
				return sample{}, err
			}
		}
		found[0].WithoutAuth = found[1].Cost
		return found[0], nil
	}
}

// authTable returns the table of --auth, with a row for each workload and server.
func (r report) authTable() *table {
	t := &table{header: []string{"measurement", "server", "without auth", "with auth", "with/without", "per second, with auth"}}
	cost := func(list []float64) string { return decimals(1)(spreadOf(list).Median) + " µs" }
	for _, w := range r.options.selected() {
		for _, server := range r.options.servers {
			with, without := r.figures(w.name, server, costOf), r.figures(w.name, server, func(s sample) float64 { return s.WithoutAuth })
			rate := whole(spreadOf(r.figures(w.name, server, rateOf)).Median)
			switch {
			case len(with) == 0:
			case without[0] == 0:
				t.add(w.title(), r.title(server), "", cost(with), "", rate)
			default:
				t.add(w.title(), r.title(server), cost(without), cost(with), withRange(ratioOf(with, without), ratio), rate)
			}
		}
	}
	return t
}
