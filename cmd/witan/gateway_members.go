package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/httpapi/gateway"
)

// A gateway saves the member list, so that it finds its cluster after all members in its flags have been replaced.
// But an operator who changes those flags means another cluster, and the former one may still be running.

// savedMembers is the member list with which a gateway begins.
type savedMembers struct {
	urls   []string // nil if the settings decide
	origin string   // see gateway.Config.Origin
}

// savedMembers returns the list of the last run, unless that run was told to find its members in another way.
func (s *service) savedMembers() (savedMembers, error) {
	urls, savedOrigin, err := gateway.SavedPeers(s.gatewayFile())
	origin, isGiven := gatewayOrigin(s.cfg)
	switch {
	case err != nil:
		return savedMembers{}, err
	case savedOrigin == "", savedOrigin == origin: // a file without an origin counts as unchanged
		return savedMembers{urls, origin}, nil
	case !isGiven: // as with etcd's proxy, the flags are needed only for the first start
		return savedMembers{urls, savedOrigin}, nil
	}
	s.log.Info().Strs("peer-urls", urls).Msgf("the settings that name the members have changed, so the list in %s is discarded", s.gatewayFile())
	return savedMembers{origin: origin}, nil
}

// gatewayOrigin returns a digest of the settings that lead a gateway to its members, and whether any is set. A digest
// keeps the token of a discovery URL out of the file.
func gatewayOrigin(c *config.Config) (digest string, isGiven bool) {
	var listed []string
	if c.IsSet("initial-cluster") {
		listed = slices.Sorted(slices.Values(c.InitialCluster))
	}
	joins := slices.Sorted(slices.Values(c.Join))
	settings := fmt.Appendf(nil, "%q %q %q %q %q", listed, joins, c.Discovery, c.DiscoverySRV, c.DiscoverySRVName)
	isGiven = len(listed)+len(joins) > 0 || c.Discovery != "" || c.DiscoverySRV != ""
	return fmt.Sprintf("%x", sha256.Sum256(settings)), isGiven
}

// gatewayPeers returns the initial peer URLs: the saved ones, or else those from the flags or from discovery.
func (s *service) gatewayPeers(ctx context.Context, saved []string) ([]string, error) {
	if len(saved) > 0 {
		s.log.Info().Strs("peer-urls", saved).Msgf("the members are those in %s, not what flags say", s.gatewayFile())
		return saved, nil
	}
	if len(s.cfg.Join) > 0 {
		return s.cfg.JoinURLs(), nil
	}
	peers, err := s.findMembers(ctx)
	if err != nil {
		return nil, err
	}
	urls, errs := config.PeerURLs(peers)
	return urls, errors.Join(errs...)
}

func (s *service) gatewayFile() string { return filepath.Join(s.cfg.DataDir, "proxy", "cluster") }
