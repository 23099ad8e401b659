package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/discovery"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// discover finds the initial cluster by --discovery or --discovery-srv and stores it in
// s.cfg.Peers. It does nothing for a member that already has data.
func (s *service) discover(ctx context.Context) error {
	if s.cfg.Discovery == "" && s.cfg.DiscoverySRV == "" {
		return nil
	}
	hasData, err := cluster.HasData(s.cfg.DataDir)
	if err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	if hasData {
		settinglog.Of(s.log).Warn().Msgf("--discovery and --discovery-srv are ignored: %s holds a member that knows its cluster", s.cfg.DataDir)
		return nil
	}
	self := cluster.Peer{Name: s.cfg.Name, URLs: s.cfg.AdvertisePeer}
	if s.cfg.DiscoverySRV != "" {
		s.cfg.Peers, err = discovery.LookUp(ctx, s.discoveryDNS(), self)
		return err
	}
	if s.cfg.ClusterState == string(cluster.JoinExisting) {
		return errors.New("--discovery finds the members of a new cluster; to join a running one, list its members in --initial-cluster")
	}
	s.cfg.Token = s.cfg.Discovery // etcd also derives member IDs from the discovery URL
	s.cfg.Peers, err = discovery.Join(ctx, s.discoveryService(), self)
	return err
}

// findMembers returns the members that a gateway contacts first. It does not register with the
// discovery service.
func (s *service) findMembers(ctx context.Context) ([]cluster.Peer, error) {
	switch {
	case s.cfg.Discovery != "":
		return discovery.Registered(ctx, s.discoveryService())
	case s.cfg.DiscoverySRV != "":
		return discovery.LookUp(ctx, s.discoveryDNS(), cluster.Peer{})
	}
	return s.cfg.Peers, nil
}

func (s *service) discoveryService() discovery.Service {
	return discovery.Service{URL: s.cfg.Discovery, Proxy: s.cfg.DiscoveryProxy, TLS: s.credentials.outgoing.ServiceConfig(), Logger: s.log}
}

func (s *service) discoveryDNS() discovery.DNS {
	return discovery.DNS{Domain: s.cfg.DiscoverySRV, Service: s.cfg.DiscoverySRVName, Resolver: s.resolver, Logger: s.log}
}
