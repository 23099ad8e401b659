package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// Names of the products.
const (
	etcdName  = "etcd"
	witanName = "witan"
	otherName = "other" // another witan
	floorName = "floor"
)

// product is one of the servers under comparison.
type product struct {
	name   string
	binary string
}

// productsOf finds the binaries of --servers.
func productsOf(o options) ([]product, error) {
	var list []product
	for _, name := range o.servers {
		p := product{name: name}
		var err error
		switch name {
		case etcdName:
			p.binary, err = exec.LookPath(o.etcd)
		case witanName:
			p.binary, err = exec.LookPath(o.witan)
			if err != nil {
				err = fmt.Errorf("%w (make build makes it; --binary names another)", err)
			}
		case otherName:
			p.binary, err = exec.LookPath(o.against)
		case floorName:
			p.binary, err = os.Executable()
		}
		if err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	return list, nil
}

// cluster is a cluster of one product, with its data in a temporary directory.
type cluster struct {
	*procs.Cluster
	product product
	setup   setup
	dir     string
}

// newCluster prepares a cluster with its data below dir, but does not start it.
func newCluster(p product, s setup, dir string) (*cluster, error) {
	dir, err := os.MkdirTemp(dir, p.name+"-")
	if err != nil {
		return nil, err
	}
	config := procs.Config{Kind: procs.Witan, Binary: p.binary, Members: s.Members, Groups: s.Groups, Dir: dir}
	switch p.name {
	case etcdName:
		config.Kind, config.Extra = procs.Etcd, []string{"--logger", "capnslog"} // etcd's default
	case floorName:
		config.Members = 1
		config.Args = func(m *procs.Member) []string { return []string{floorCommand, "--listen", procs.Address(m.Client)} }
	}
	c, err := procs.New(config)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &cluster{Cluster: c, product: p, setup: s, dir: dir}, nil
}

// startReady starts a fresh cluster and waits until it serves.
func startReady(ctx context.Context, p product, s setup, dir string) (*cluster, error) {
	c, err := newCluster(p, s, dir)
	if err != nil {
		return nil, err
	}
	if err := c.StartContext(ctx); err != nil {
		return nil, errors.Join(err, c.remove())
	}
	for _, m := range c.Members {
		if _, err := c.firstAnswer(ctx, m, quorumRead()); err != nil {
			return nil, errors.Join(err, c.remove())
		}
	}
	return c, nil
}

// addrs returns the client addresses of the members.
func (c *cluster) addrs() []string {
	var list []string
	for _, m := range c.Members {
		list = append(list, procs.Address(m.Client))
	}
	return list
}

// cpu returns the CPU time of all members since they were started.
func (c *cluster) cpu() (total time.Duration, err error) {
	for _, m := range c.Members {
		used, err := processCPU(m.Pid())
		if err != nil {
			return 0, m.WithLog(err)
		}
		total += used
	}
	return total, nil
}

// memory returns the memory of all members together.
func (c *cluster) memory() (total memory, err error) {
	for _, m := range c.Members {
		held, err := processMemory(m.Pid())
		if err != nil {
			return memory{}, m.WithLog(err)
		}
		total.RSS += held.RSS
		total.Anon += held.Anon
	}
	return total, nil
}

// remove kills the members and deletes their data. It may be called more than once.
func (c *cluster) remove() error {
	c.Close()
	return os.RemoveAll(c.dir)
}
