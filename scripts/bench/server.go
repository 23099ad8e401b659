package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/procstat"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

// Names of the products.
const (
	etcdName  = "etcd"
	natsName  = "nats"
	witanName = "witan"
	otherName = "other" // another witan

	baselineName = "baseline" // the same witan, with the load that a row is compared with
)

// etcd37 is where make puts the etcd that --v3 and --uses compare with.
const etcd37 = "bin/etcd-3.7"

// product is one of the servers under comparison.
type product struct {
	name   string
	binary string
	v3     bool     // it is called by gRPC
	dns    bool     // it serves DNS too
	tls    bool     // for clients and peers
	flags  []string // for witan
}

// productsOf finds the binaries of --servers.
func productsOf(o options) ([]product, error) {
	var list []product
	for _, name := range o.servers {
		p := product{name: name, v3: o.v3 || o.archive || o.usage || o.uses && name == etcdName, dns: o.dns, tls: o.typical && !o.noTLS}
		if o.memoryLimit != "" && name != etcdName {
			p.flags = []string{"--memory-limit", o.memoryLimit}
		}
		if o.replacing {
			p.flags = []string{"--memory-limit", cmp.Or(o.memoryLimit, replaceMemory), "--quota-backend-bytes", "0"}
		}
		var err error
		switch name {
		case etcdName:
			if p.binary, err = exec.LookPath(o.etcd); err != nil && p.v3 {
				err = fmt.Errorf("%w (make %s makes it; --etcd names another)", err, etcd37)
			}
		case natsName:
			if p.binary, err = exec.LookPath(o.nats); err != nil {
				err = fmt.Errorf("%w (apt-get install nats-server installs it; --nats names another)", err)
			}
		case witanName:
			p.binary, err = exec.LookPath(o.witan)
			if err != nil {
				err = fmt.Errorf("%w (make build makes it; --binary names another)", err)
			}
		case otherName:
			p.binary, err = exec.LookPath(o.against)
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
	groups  int
	dir     string
	busy    bool // it gets requests all the time, so settle does not wait

	dialOptions []grpc.DialOption // for dialV3, if the product has TLS

	dns        string // the address of DNS, if the product has it
	releaseDNS func()
	gateway    *cluster // if set, dns is its address
}

// newCluster prepares a cluster with its data below dir, but does not start it.
func newCluster(p product, members, groups int, dir string) (*cluster, error) {
	dir, err := os.MkdirTemp(dir, p.name+"-")
	if err != nil {
		return nil, err
	}
	config := procs.Config{Kind: procs.Witan, Binary: p.binary, Members: members, Groups: groups, Dir: dir}
	switch {
	case p.v3:
		config.Extra = []string{"--quota-backend-bytes", "8000000000"}
		if p.name == etcdName {
			config.Kind = procs.Etcd37
		}
	case p.name == natsName:
		config.Args = natsArgs
	case p.name == etcdName:
		config.Kind, config.Extra = procs.Etcd, []string{"--logger", "capnslog"} // etcd's default
	}
	c := &cluster{product: p, groups: groups, dir: dir, releaseDNS: func() {}}
	if p.tls {
		flags, err := secure.TLSFlags(dir)
		if err != nil {
			return nil, errors.Join(err, os.RemoveAll(dir))
		}
		config.HTTPS, config.Extra = true, append(config.Extra, flags...)
		c.dialOptions = []grpc.DialOption{grpc.WithTransportCredentials(credentials.NewTLS(secure.ClientTLS()))}
	}
	if p.dns {
		if c.dns, c.releaseDNS, err = freeport.Reserve("127.0.0.1"); err != nil {
			return nil, errors.Join(err, os.RemoveAll(dir))
		}
		config.Extra = []string{"--listen-dns", c.dns}
	}
	config.Extra = append(config.Extra, p.flags...)
	if c.Cluster, err = procs.New(config); err != nil {
		c.releaseDNS()
		return nil, errors.Join(err, os.RemoveAll(dir))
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

// total adds up a figure of the processes of all members.
func total[T ~int64](c *cluster, of func(pid int) (T, error)) (sum T, err error) {
	for _, m := range c.Members {
		n, err := of(m.Pid())
		if err != nil {
			return 0, m.WithLog(err)
		}
		sum += n
	}
	return sum, nil
}

// resident returns the resident memory of all members together, in bytes.
func (c *cluster) resident() (int64, error) {
	return total(c, func(pid int) (int64, error) {
		held, err := procstat.Memory(pid)
		return held.RSS, err
	})
}

// A cluster is quiet if each member uses less than quietShare of a core during quietTime.
const (
	quietTime   = 50 * time.Millisecond
	quietShare  = 0.1
	settleLimit = 10 * time.Second
)

// settle waits until the cluster is quiet, but no longer than settleLimit. Flushes and compactions
// go on after a load. They are part of its cost, and must not disturb the next server's turn.
func (c *cluster) settle(ctx context.Context) error {
	for end := time.Now().Add(settleLimit); !c.busy && c.Members[0].Running() && time.Now().Before(end); {
		share, err := c.cpuShare(ctx, quietTime)
		if err != nil || share < quietShare*float64(len(c.Members)) {
			return err
		}
	}
	return nil
}

// cpuShare waits for d, and returns the share of one core that all members used meanwhile.
func (c *cluster) cpuShare(ctx context.Context, d time.Duration) (float64, error) {
	before, err := total(c, procstat.CPU)
	if err != nil {
		return 0, err
	}
	if err := pause(ctx, d); err != nil {
		return 0, err
	}
	after, err := total(c, procstat.CPU)
	return float64(after-before) / float64(d), err
}

// remove kills the members and deletes their data. It may be called more than once.
func (c *cluster) remove() error {
	if c.gateway != nil {
		_ = c.gateway.remove() // its directory is in c.dir
	}
	c.Close()
	c.releaseDNS()
	return os.RemoveAll(c.dir)
}
