package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// group is a Raft group as one member sees it. etcd has one, and witan has three.
type group struct {
	Leader string // the member's ID, in hexadecimal
	Term   uint64
}

func (c *cluster) groupsAt(ctx context.Context, m *procs.Member) ([]group, error) {
	asked := c.clients[m]
	if c.Kind() != procs.Witan {
		status, err := pb.NewMaintenanceClient(asked.conn).Status(asked.withToken(ctx), &pb.StatusRequest{})
		if err != nil {
			return nil, err
		}
		return []group{{Leader: strconv.FormatUint(status.Leader, 16), Term: status.RaftTerm}}, nil
	}
	var stats struct {
		Meta          replicaStats
		Groups, Added []replicaStats
	}
	if err := asked.call(ctx, http.MethodGet, "/v2/stats/groups", "", &stats); err != nil {
		return nil, err
	}
	var groups []group
	for _, replica := range slices.Concat([]replicaStats{stats.Meta}, stats.Groups, stats.Added) {
		// A member that has just joined is a learner, and a cluster with only two voters survives no failure.
		if len(replica.Voters) != len(c.Members) {
			return nil, fmt.Errorf("%s sees a group with %d voters", m.Name, len(replica.Voters))
		}
		groups = append(groups, replica.group)
	}
	return groups, nil
}

// replicaStats is an entry of witan's /v2/stats/groups.
type replicaStats struct {
	group
	Voters []string
}

// soleLeader returns the groups, and fails unless all members agree that one of them leads all groups.
func (c *cluster) soleLeader(ctx context.Context) (*procs.Member, []group, error) {
	var agreed []group
	for _, m := range c.Members {
		groups, err := c.groupsAt(ctx, m)
		if err != nil {
			return nil, nil, err
		}
		if agreed != nil && !slices.Equal(groups, agreed) {
			return nil, nil, fmt.Errorf("the members disagree about leaders and terms: %v and %v", agreed, groups)
		}
		agreed = groups
	}
	leader := c.byID[agreed[0].Leader]
	for _, g := range agreed {
		if leader == nil || c.byID[g.Leader] != leader {
			return nil, nil, fmt.Errorf("no member leads all groups: %v", agreed)
		}
	}
	return leader, agreed, nil
}

// assignRoles waits for a sole leader. It chooses the clients' follower at random, because an election may favour one.
func (c *cluster) assignRoles(ctx context.Context, random *rand.Rand) (r roles, groups []group, err error) {
	err = retry(ctx, func(ctx context.Context) (err error) {
		r.leader, groups, err = c.soleLeader(ctx)
		return err
	})
	if err != nil {
		return roles{}, nil, err
	}
	followers := slices.DeleteFunc(slices.Clone(c.Members), func(m *procs.Member) bool { return m == r.leader })
	served := random.IntN(len(followers))
	r.served, r.other = followers[served], followers[1-served]
	return r, groups, nil
}

// termsSince returns the most terms that any group has used since before, as m sees it.
func (c *cluster) termsSince(ctx context.Context, m *procs.Member, before []group) (terms uint64, err error) {
	var after []group
	err = retry(ctx, func(ctx context.Context) (err error) {
		after, err = c.groupsAt(ctx, m)
		if err == nil && len(after) != len(before) {
			return fmt.Errorf("%s has %d groups instead of %d", m.Name, len(after), len(before))
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	for i := range before {
		terms = max(terms, after[i].Term-before[i].Term)
	}
	return terms, nil
}
