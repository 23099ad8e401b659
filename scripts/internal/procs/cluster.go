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

// Cluster is a set of member processes. Neither it nor its members are safe for concurrent use,
// except where noted.
type Cluster struct {
	Members []*Member
	Gateway *Member // nil without Config.Gateway; the caller starts it

	config       Config
	added        int // number of members ever added; IDs are not reused
	releasePorts []func()
	dropped      []*Member // removed by Drop
}

// New reserves ports and chooses directories, but starts no process. The caller must call Close.
func New(c Config) (*Cluster, error) {
	cl := &Cluster{config: c}
	for range c.Members {
		if _, err := cl.Add(); err != nil {
			cl.Close()
			return nil, err
		}
	}
	for _, m := range cl.Members {
		m.Initial = cl.Initial()
	}
	if c.Gateway {
		if err := cl.addGateway(); err != nil {
			cl.Close()
			return nil, err
		}
	}
	return cl, nil
}

func (c *Cluster) addGateway() error {
	url, err := c.reserveURL(c.config.HTTPS)
	files, config := filepath.Join(c.config.Dir, "gateway"), c.config
	config.Args = func(m *Member) []string {
		return append([]string{"--proxy=on", "--data-dir", m.DataDir, "--listen-client-urls", m.Client, "--initial-cluster", c.Initial()}, config.Extra...)
	}
	c.Gateway = &Member{Name: "gateway", Client: url, DataDir: files + ".data", Log: files + ".log", config: &config}
	c.Gateway.runsOther = config.Upgrade
	return err
}

// processes returns AllMembers and the gateway.
func (c *Cluster) processes() []*Member {
	if c.Gateway == nil {
		return c.AllMembers()
	}
	return append(c.AllMembers(), c.Gateway)
}

// Add creates another member with its own ports and directories, but does not start it. The caller
// sets its Initial and State.
func (c *Cluster) Add() (*Member, error) {
	m := &Member{ID: c.added, Name: fmt.Sprintf("m%d", c.added), State: "new", config: &c.config}
	m.runsOther = c.config.startsOnOther(m.ID)
	m.DataDir = filepath.Join(c.config.Dir, m.Name+".data")
	if m.ID < len(c.config.DataDirs) {
		m.DataDir = c.config.DataDirs[m.ID]
	}
	m.Log = filepath.Join(c.config.Dir, m.Name+".log")
	if err := c.assignURLs(m); err != nil {
		return nil, err
	}
	c.added++
	c.Members = append(c.Members, m)
	return m, nil
}

// Move gives a stopped member a new peer URL.
func (c *Cluster) Move(m *Member) error {
	if m.Running() {
		return fmt.Errorf("procs: %s is running and cannot move", m.Name)
	}
	return c.assignPeerURL(m)
}

// Kind returns the server that the next start of a member runs.
func (c *Cluster) Kind() Kind { return c.config.Kind }

// HTTPS reports whether the members serve clients and peers with TLS.
func (c *Cluster) HTTPS() bool { return c.config.HTTPS }

// SetServer makes later starts run another server, at the same URLs.
func (c *Cluster) SetServer(kind Kind, binary string) { c.config.Kind, c.config.Binary = kind, binary }

// Drop removes a member from Members. Its log is still checked, and Close still kills its process.
func (c *Cluster) Drop(m *Member) {
	if i := slices.Index(c.Members, m); i >= 0 {
		c.Members = slices.Delete(c.Members, i, i+1)
		c.dropped = append(c.dropped, m)
	}
}

// Initial returns the value of --initial-cluster for the current members.
func (c *Cluster) Initial() string {
	var peers []string
	for _, m := range c.Members {
		peers = append(peers, m.Name+"="+m.Peer)
	}
	return strings.Join(peers, ",")
}

// AllMembers returns the current and the dropped members.
func (c *Cluster) AllMembers() []*Member { return slices.Concat(c.Members, c.dropped) }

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
		go killWhen(ctx.Done(), m.process)
	}
	return nil
}

// Kill sends SIGKILL to all members at once and waits until they have exited.
func (c *Cluster) Kill() error { return c.KillAnd(func() {}) }

// KillAnd is like Kill, and calls meanwhile before it waits. A process exits only after its fsyncs have ended.
func (c *Cluster) KillAnd(meanwhile func()) error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.terminate(syscall.SIGKILL))
	}
	meanwhile()
	for _, m := range c.Members {
		errs = append(errs, m.wait())
	}
	return errors.Join(errs...)
}

// Close kills all processes and releases the ports. It keeps the data and logs. It may be called at
// any time and more than once.
func (c *Cluster) Close() {
	for _, m := range c.processes() {
		m.destroy()
	}
	for _, release := range c.releasePorts {
		release()
	}
	c.releasePorts = nil
}
