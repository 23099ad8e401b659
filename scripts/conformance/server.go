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

func etcdProduct(binary string) product {
	return product{name: "etcd", config: procs.Config{
		Kind: procs.Etcd, Binary: binary, Members: 1, Extra: []string{"--logger", "capnslog"}, // etcd's default
	}}
}

func witanProduct(binary string, groups int) product {
	return product{name: "witan", config: procs.Config{
		Kind: procs.Witan, Binary: binary, Members: 1, Groups: groups, Extra: []string{"--event-history", "1000"},
	}}
}

// server is a new cluster of one product. Requests go to its leader, so that the leader has applied
// every request that was answered.
type server struct {
	product
	cluster *procs.Cluster
	addr    string   // HOST:PORT of the leader's client URL
	self    identity // of the leader
	others  []identity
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
	if s.v3 {
		return s.awaitV3(ctx)
	}
	var all []identity
	for _, m := range s.cluster.Members {
		id := identity{name: m.Name, client: m.Client, peer: m.Peer}
		err := m.Await(ctx, 10*time.Millisecond, func(ctx context.Context) (err error) {
			id.member, err = s.probe(ctx, m)
			return err
		})
		if err != nil {
			return m.WithLog(err)
		}
		all = append(all, id)
	}
	var leader struct{ Name string }
	first := s.cluster.Members[0]
	err := first.Await(ctx, 10*time.Millisecond, func(ctx context.Context) error {
		return first.GetJSON(ctx, "/v2/members/leader", &leader)
	})
	if err != nil {
		return first.WithLog(err)
	}
	if i := slices.IndexFunc(all, func(id identity) bool { return id.name == leader.Name }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	s.self, s.others, s.addr = all[0], all[1:], procs.Address(all[0].client)
	return nil
}

// probe returns the ID of a member if it is ready: it knows the names of all members, answers a
// quorum read, and has a cluster version, which is the last write of a new cluster.
func (s *server) probe(ctx context.Context, m *procs.Member) (id string, err error) {
	var version struct{ Etcdcluster string }
	if err := m.GetJSON(ctx, "/version", &version); err != nil {
		return "", err
	}
	if version.Etcdcluster == "not_decided" {
		return "", errors.New("the cluster version is not decided yet")
	}
	var list struct{ Members []struct{ ID, Name string } }
	if err := m.GetJSON(ctx, "/v2/members", &list); err != nil {
		return "", err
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
	if started != s.config.Members {
		return "", fmt.Errorf("%d members have started, expected %d", started, s.config.Members)
	}
	return id, m.GetJSON(ctx, "/v2/keys/?quorum=true", new(json.RawMessage))
}

// stop kills the members and deletes their data.
func (s *server) stop() error {
	s.cluster.Close()
	return os.RemoveAll(s.config.Dir)
}

// identities returns the identities of all members, the leader's first.
func (s *server) identities() []identity { return append([]identity{s.self}, s.others...) }
