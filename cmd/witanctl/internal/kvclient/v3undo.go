package kvclient

import (
	"context"

	"go.etcd.io/etcd/api/v3/authpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

func (s *v3) readChanges(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (undo.Coverage, error) {
	history, start, err := s.historyOf(ctx, q.Root, q.Selection.Bounds())
	if err != nil {
		return undo.Coverage{}, err
	}
	err = history.Replay(ctx, history.First, func(revision uint64, e changelist.Edit) error {
		if !q.Selection.Contains(revision) {
			return nil
		}
		return visit(changelist.PartOf(revision, e))
	})
	if err != nil {
		return undo.Coverage{}, err
	}
	coverage := undo.Coverage{Since: start.Index}
	if start.Time != nil {
		coverage.SinceTime = *start.Time
	}
	return coverage, nil
}

// readableRoots relies on the rule, which etcd has too, that users may read their own roles.
func (s *v3) readableRoots(ctx context.Context) (roots []string) {
	if s.client.Username == "" {
		return nil
	}
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	user, err := s.client.UserGet(ctx, s.client.Username)
	if err != nil {
		return nil
	}
	for _, name := range user.Roles {
		role, err := s.client.RoleGet(ctx, name)
		if err != nil {
			return nil
		}
		for _, permission := range role.Perm {
			if permission.PermType != authpb.Permission_WRITE {
				roots = append(roots, string(permission.Key))
			}
		}
	}
	return roots
}

func (s *v3) lookup(ctx context.Context, key string, at uint64) (*treefile.Node, error) {
	r, err := s.get(ctx, key, clientv3.WithRev(revisionOf(at)))
	if err != nil || len(r.Kvs) == 0 {
		return nil, err
	}
	return new(v3Node(r.Kvs[0])), nil
}
