package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// setup describes how a cluster differs from one with default settings.
type setup struct {
	secure  bool     // it has TLS, and requires a password
	proxied bool     // its peer connections pass through proxies that can reject them
	flags   []string // for both witan and etcd
}

// cluster is three members of one product, with a client for each.
type cluster struct {
	*procs.Cluster
	links   *links.Net // nil unless the setup is proxied
	clients map[*procs.Member]*client
	byID    map[string]*procs.Member // by member ID, in hexadecimal
}

// newCluster prepares a cluster with its files in dir, but does not start it. The caller must call close.
func newCluster(p product, s setup, dir string) (*cluster, error) {
	c := &cluster{clients: map[*procs.Member]*client{}, byID: map[string]*procs.Member{}}
	if s.proxied {
		c.links = links.New()
	}
	config := procs.Config{
		Kind: p.kind, Binary: p.binary, Members: 3, Groups: 1, Dir: dir, Links: c.links, HTTPS: s.secure, Extra: s.flags,
	}
	if s.secure {
		if err := c.configureSecurity(&config); err != nil {
			return nil, err
		}
	}
	var err error
	c.Cluster, err = procs.New(config)
	return c, err
}

// start returns when every member serves its client.
func (c *cluster) start(ctx context.Context, s setup, dir string) error {
	var access credentials
	if s.secure {
		var err error
		if access, err = c.provision(ctx, dir); err != nil {
			return err
		}
	}
	if err := c.Start(); err != nil {
		return err
	}
	for _, m := range c.Members {
		connected, err := dial(m.Client, access)
		if err != nil {
			return err
		}
		c.clients[m] = connected
	}
	if s.secure && c.Kind() != procs.Witan {
		if err := c.clients[c.Members[0]].enableAuth(ctx); err != nil {
			return fmt.Errorf("enable authentication: %w", err)
		}
	}
	for _, m := range c.Members {
		if err := retry(ctx, func(ctx context.Context) error { return c.greet(ctx, m) }); err != nil {
			return fmt.Errorf("%s does not serve: %w", m.Name, err)
		}
	}
	return nil
}

// greet logs in at a member, and learns its ID.
func (c *cluster) greet(ctx context.Context, m *procs.Member) error {
	if err := c.clients[m].startSession(ctx); err != nil {
		return err
	}
	resp, err := c.clients[m].read(ctx)
	if err != nil {
		return err
	}
	id := strconv.FormatUint(resp.Header.MemberId, 16)
	c.byID[id] = m
	if c.links != nil {
		c.links.AddNames(map[string]string{id: m.Name})
	}
	return nil
}

// close kills the members and deletes their data, but keeps their logs. It fails if a member has crashed by itself.
func (c *cluster) close() error {
	crashes, err := c.Crashes()
	if len(crashes) > 0 {
		err = fmt.Errorf("a member has crashed: %s", strings.Join(crashes, "; "))
	}
	c.Close()
	for _, connected := range c.clients {
		connected.close()
	}
	if c.links != nil {
		c.links.Close()
	}
	for _, m := range c.Members {
		err = errors.Join(err, os.RemoveAll(m.DataDir))
	}
	return err
}
