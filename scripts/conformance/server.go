package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// product is one of the two servers under comparison.
type product struct {
	name   string
	config procs.Config // without Dir
	v3     bool         // it is asked through the v3 API alone
}

// server is a new cluster of one product. Requests go to its leader, so that the leader has applied
// every request that has a response.
type server struct {
	product
	cluster *procs.Cluster
	addr    string     // HOST:PORT of the leader's client URL
	members []identity // the leader first
}

// identity holds the name, ID and URLs of a member.
type identity struct {
	name, member, client, peer string
}

// start starts a cluster of p and waits until all members serve and the index no longer changes.
// The members are killed when ctx ends, but the caller must still call stop.
func start(ctx context.Context, p product) (s *server, err error) {
	s = &server{product: p}
	if s.config.Dir, err = os.MkdirTemp("", "conformance-"+p.name+"-"); err != nil {
		return nil, err
	}
	if s.cluster, err = procs.New(s.config); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.config.Dir))
	}
	if err = s.cluster.StartContext(ctx); err == nil {
		err = s.await(ctx)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", p.name, err), s.stop())
	}
	return s, nil
}

// await waits until all members are ready, and records their identities.
func (s *server) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, m := range s.cluster.Members {
		id := identity{name: m.Name, client: m.Client, peer: m.Peer}
		err := m.Await(ctx, 10*time.Millisecond, func(ctx context.Context) (err error) {
			id.member, err = s.probe(ctx, m)
			return err
		})
		if err != nil {
			return m.WithLog(err)
		}
		s.members = append(s.members, id)
	}
	findLeader := func(ctx context.Context) (*procs.Member, error) { return s.cluster.Leader(ctx, s.config.Kind) }
	if s.v3 {
		findLeader = s.cluster.LeaderV3
	}
	leader, err := findLeader(ctx)
	if err != nil {
		return err
	}
	i := slices.Index(s.cluster.Members, leader)
	s.members[0], s.members[i], s.addr = s.members[i], s.members[0], procs.Address(leader.Client)
	return nil
}

// probe returns the ID of a member as its API spells it, if the member is ready: it has a cluster version, which is
// the last write of a new cluster, knows the names of all members, and serves a quorum read.
func (s *server) probe(ctx context.Context, m *procs.Member) (id string, err error) {
	var version struct{ Etcdcluster, Storage string }
	if err := m.GetJSON(ctx, "/version", &version); err != nil {
		return "", err
	}
	if version.Etcdcluster == "not_decided" || version.Storage != "" && version.Storage != version.Etcdcluster { // it passes through "unknown" and 3.5.0
		return "", errors.New("the cluster version is not decided yet")
	}
	var list struct{ Members []struct{ ID, Name string } }
	if s.v3 {
		err = errors.Join(m.PostJSON(ctx, "/v3/cluster/member/list", "{}", &list), m.PostJSON(ctx, pathRange, `{"key":"AA=="}`, new(json.RawMessage)))
	} else {
		err = errors.Join(m.GetJSON(ctx, membersPrefix, &list), m.GetJSON(ctx, "/v2/keys/?quorum=true", new(json.RawMessage)))
	}
	started := 0
	for _, listed := range list.Members {
		if listed.Name != "" {
			started++
		}
		if listed.Name == m.Name {
			id = listed.ID
		}
	}
	if err == nil && started != s.config.Members {
		err = fmt.Errorf("%d members have started, expected %d", started, s.config.Members)
	}
	return id, err
}

// stop kills the members and deletes their data.
func (s *server) stop() error {
	s.cluster.Close()
	return os.RemoveAll(s.config.Dir)
}
