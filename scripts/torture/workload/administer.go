package workload

import (
	"context"
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Administer changes users and members through a healthy member, which must succeed. It adds a role, and a learner at
// peerURL that never starts, and removes both again.
func (m *Majority) Administer(ctx context.Context, member int, peerURL string) {
	c := m.newVisitor(member)
	defer c.close()
	const role = "passing"
	for _, step := range []struct {
		what string
		done error // by an earlier attempt
		do   func(context.Context) error
	}{
		{"add a role", rpctypes.ErrGRPCRoleAlreadyExist, func(ctx context.Context) error {
			_, err := c.conn.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: role})
			return err
		}},
		{"add a member", rpctypes.ErrGRPCPeerURLExist, func(ctx context.Context) error {
			_, err := c.conn.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{peerURL}, IsLearner: true})
			return err
		}},
		{"remove a member", nil, func(ctx context.Context) error { return c.removeMember(ctx, peerURL) }},
		{"remove a role", rpctypes.ErrGRPCRoleNotFound, func(ctx context.Context) error {
			_, err := c.conn.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: role})
			return err
		}},
	} {
		err := c.insist(ctx, func(ctx context.Context) error {
			if err := step.do(ctx); !errors.Is(err, step.done) {
				return err
			}
			return nil
		})
		if m.driver.Report.Count("changes of users and members", 1); err != nil {
			m.driver.Report.Violatef("majority-changes", "at %v m%d is healthy, and cannot %s: %v", m.driver.Now(), member, step.what, err)
			return
		}
	}
}

func (c *visitor) removeMember(ctx context.Context, peerURL string) error {
	list, err := c.conn.MemberList(ctx, &pb.MemberListRequest{Linearizable: true})
	for _, member := range list.GetMembers() {
		if slices.Contains(member.PeerURLs, peerURL) {
			_, err = c.conn.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: member.ID})
		}
	}
	return err
}
