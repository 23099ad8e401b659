package procs

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Cluster is the members of one cluster. Its methods, and those of its members, are for one goroutine.
type Cluster struct {
	Members []*Member

	config       Config
	made         int // members so far; their numbers are not used twice
	releasePorts []func()
	former       []*Member // dropped ones, whose logs still count
	launch       launcher
}

// New chooses ports and directories and starts nothing.
func New(c Config) (*Cluster, error) {
	cl := &Cluster{config: c, launch: newLauncher()}
	for range c.Members {
		if _, err := cl.Add(); err != nil {
			cl.Close()
			return nil, err
		}
	}
	for _, m := range cl.Members {
		m.Initial = cl.Initial()
	}
	return cl, nil
}

// Add creates another member with its own ports and directories, but does not start it. The caller
// sets its Initial and State.
func (c *Cluster) Add() (*Member, error) {
	m := &Member{ID: c.made, Name: fmt.Sprintf("m%d", c.made), State: "new", config: &c.config, launch: c.launch}
	m.DataDir = filepath.Join(c.config.Dir, m.Name+".data")
	if m.ID < len(c.config.DataDirs) {
		m.DataDir = c.config.DataDirs[m.ID]
	}
	m.Log = filepath.Join(c.config.Dir, m.Name+".log")
	if err := c.assignURLs(m); err != nil {
		return nil, err
	}
	c.made++
	c.Members = append(c.Members, m)
	return m, nil
}

// Move gives a member that does not run another address for its peers.
func (c *Cluster) Move(m *Member) error {
	if m.Running() {
		return fmt.Errorf("procs: %s is running and cannot move", m.Name)
	}
	return c.assignPeerURL(m)
}

// Drop takes a member off the list. Its log still counts, and its process, if any, ends with the cluster.
func (c *Cluster) Drop(m *Member) {
	if i := slices.Index(c.Members, m); i >= 0 {
		c.Members = slices.Delete(c.Members, i, i+1)
		c.former = append(c.former, m)
	}
}

// Initial is what --initial-cluster says of the members there are.
func (c *Cluster) Initial() string {
	var peers []string
	for _, m := range c.Members {
		peers = append(peers, m.Name+"="+m.Peer)
	}
	return strings.Join(peers, ",")
}

// Everyone is the members and those that were dropped.
func (c *Cluster) Everyone() []*Member { return slices.Concat(c.Members, c.former) }

// Start starts every member. It does not wait until they serve.
func (c *Cluster) Start() error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.Start())
	}
	return errors.Join(errs...)
}

// StartContext is like Start, but also kills the processes when ctx ends. That unblocks their clients.
func (c *Cluster) StartContext(ctx context.Context) error {
	if err := c.Start(); err != nil {
		return err
	}
	for _, m := range c.Members {
		go m.process.killWhen(ctx.Done())
	}
	return nil
}

// Kill kills every member with SIGKILL and waits for their ends.
func (c *Cluster) Kill() error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.signal(syscall.SIGKILL))
	}
	for _, m := range c.Members {
		errs = append(errs, m.wait())
	}
	return errors.Join(errs...)
}

// Close kills what still runs, and nothing else. It can be called at any time and more than once.
func (c *Cluster) Close() {
	for _, m := range c.Everyone() {
		m.destroy()
	}
	c.launch.close()
	for _, release := range c.releasePorts {
		release()
	}
	c.releasePorts = nil
}
