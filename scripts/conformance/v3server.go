package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

func productsV3(etcd, witan string, groups int) [2]product {
	return [2]product{
		{name: "etcd", v3: true, config: procs.Config{Kind: procs.Etcd37, Binary: etcd, Extra: []string{"--unsafe-no-fsync"}}},
		{name: "witan", v3: true, config: procs.Config{Kind: procs.Witan, Binary: witan, Groups: groups}},
	}
}

// awaitV3 is await for the v3 API, whose IDs are decimal.
func (s *server) awaitV3(ctx context.Context) error {
	if err := s.cluster.ReadyV3(ctx); err != nil {
		return err
	}
	leader, err := s.cluster.LeaderV3(ctx)
	if err != nil {
		return err
	}
	s.addr = procs.Address(leader.Client)
	return leader.Await(ctx, 10*time.Millisecond, func(ctx context.Context) error {
		var version struct{ Etcdcluster, Storage string }
		var list struct{ Members []struct{ ID, Name string } }
		if err := errors.Join(leader.GetJSON(ctx, "/version", &version), leader.PostJSON(ctx, "/v3/cluster/member/list", "{}", &list)); err != nil {
			return err
		}
		if version.Etcdcluster == "not_decided" || version.Storage == "unknown" {
			return errors.New("the cluster version is not decided yet")
		}
		s.others = nil
		for _, m := range s.cluster.Members {
			i := slices.IndexFunc(list.Members, func(listed struct{ ID, Name string }) bool { return listed.Name == m.Name })
			if i < 0 {
				return fmt.Errorf("%s is not listed yet", m.Name)
			}
			id := identity{name: m.Name, member: list.Members[i].ID, client: m.Client, peer: m.Peer}
			if m == leader {
				s.self = id
			} else {
				s.others = append(s.others, id)
			}
		}
		return nil
	})
}
