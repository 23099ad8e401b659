package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/procstat"
)

const (
	startTimeout = 30 * time.Second
	// loadTimeout limits a load with its preparation. A client that has no response by then has failed.
	loadTimeout = 45 * time.Second
	// aftermath lets the peak include the crowd's departure, and work that the servers do in the background.
	aftermath = time.Second
)

// servers describes the processes of a load.
type servers struct {
	members int
	gateway bool
	flags   []string
}

var (
	oneMember = servers{members: 1}
	// With two voters nothing is committed while one is stopped. Their timeout prevents an election meanwhile.
	twoVoters   = servers{members: 2, flags: []string{"--election-timeout", "5000"}}
	withGateway = servers{members: 1, gateway: true, flags: []string{"--write-timeout", writeTimeout.String()}}
)

type result struct {
	*tally
	largest string // the name of the server with the highest peak
	peak    int64  // its resident memory, in bytes
}

// measure runs a load on new servers. It fails if one of them dies.
func measure(ctx context.Context, l load) (_ result, err error) {
	n, err := l.scaledSize()
	if err != nil {
		return result{}, err
	}
	dir, err := os.MkdirTemp("", "witan-crowdbench-")
	if err != nil {
		return result{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cluster, err := procs.New(procs.Config{
		Kind: procs.Witan, Binary: *binary, Members: l.servers.members, Groups: 1, Dir: dir, Gateway: l.servers.gateway,
		Extra: append([]string{"--memory-limit", *memoryLimit}, l.servers.flags...),
	})
	if err != nil {
		return result{}, err
	}
	defer cluster.Close()
	if err := start(ctx, cluster); err != nil {
		return result{}, err
	}

	r := result{tally: newTally()}
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	err = l.run(ctx, cluster, n, r.tally)
	cancel()
	time.Sleep(aftermath)
	if err := errors.Join(err, crashes(cluster)); err != nil {
		return result{}, err
	}
	r.largest, r.peak, err = highestPeak(cluster)
	return r, err
}

// processes returns the members, and then the gateway.
func processes(c *procs.Cluster) []*procs.Member {
	if c.Gateway == nil {
		return c.Members
	}
	return append(slices.Clone(c.Members), c.Gateway)
}

func start(ctx context.Context, c *procs.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := c.Start(); err != nil {
		return err
	}
	if err := c.ReadyV3(ctx); err != nil {
		return err
	}
	if c.Gateway == nil {
		return c.Ready(ctx)
	}
	if err := c.Gateway.Start(); err != nil {
		return err
	}
	return c.Gateway.ReadyV3(ctx)
}

func crashes(c *procs.Cluster) error {
	found, err := c.Crashes()
	if len(found) > 0 {
		return fmt.Errorf("a server has crashed: %s", strings.Join(found, "; "))
	}
	return err
}

func highestPeak(c *procs.Cluster) (name string, peak int64, _ error) {
	for _, server := range processes(c) {
		memory, err := procstat.Memory(server.Pid())
		if err != nil {
			return "", 0, server.WithLog(err)
		}
		if memory.Peak > peak {
			name, peak = server.Name, memory.Peak
		}
	}
	return name, peak, nil
}
