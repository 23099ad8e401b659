// Command waitbench measures how many waiting clients of each kind fit in a server with little memory.
//
// For each kind it starts a new member, and opens connections until the server ends one. It prints the table of
// "Waiting clients" in docs/internals/benchmarks.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/procstat"
)

var (
	binary      = flag.String("binary", "bin/witan", "the witan `binary`")
	memoryLimit = flag.String("memory-limit", "256MiB", "the server's memory limit")
	most        = flag.Int("most", 17_000, "stop at this many clients; it must stay below the limit on open files")
)

const (
	// Clients arrive in small batches, so that the server's garbage collector keeps up, as it would in real use.
	batchSize  = 50
	batchPause = 25 * time.Millisecond

	kindTimeout = 5 * time.Minute
)

func main() {
	flag.Parse()
	fmt.Printf("| client, on a connection of its own | memory | fit in %s, with few keys |\n|---|---:|---:|\n", *memoryLimit)
	for _, k := range kinds {
		r, err := measure(k)
		if err != nil {
			fmt.Fprintf(os.Stderr, "waitbench: %s: %v\n", k.label, err)
			os.Exit(1)
		}
		fit := fmt.Sprint(r.clients)
		if !r.isFull {
			fit = "More than " + fit
		}
		fmt.Printf("| %s | %.0f KiB | %s |\n", k.label, float64(r.bytes)/float64(r.clients)/1024, fit)
	}
}

type result struct {
	clients int64
	bytes   int64 // by which the server's anonymous memory has grown
	isFull  bool  // the server has ended a client
}

func measure(k kind) (_ result, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), kindTimeout)
	defer cancel()
	dir, err := os.MkdirTemp("", "witan-waitbench-")
	if err != nil {
		return result{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cluster, err := procs.New(procs.Config{
		Kind: procs.Witan, Binary: *binary, Members: 1, Groups: 1, Dir: dir, Gateway: k.atGateway,
		// All clients have one address, and only the memory should limit them.
		Extra: []string{"--memory-limit", *memoryLimit, "--max-watches=0", "--max-connections=0"},
	})
	if err != nil {
		return result{}, err
	}
	defer cluster.Close()
	server, err := start(ctx, cluster)
	if err != nil {
		return result{}, err
	}
	return fill(ctx, server, k)
}

// start returns the process that the clients connect to.
func start(ctx context.Context, cluster *procs.Cluster) (*procs.Member, error) {
	member := cluster.Members[0]
	if cluster.Gateway != nil {
		member.Flags = []string{"--memory-limit=4GiB"} // so that the gateway is full first
	}
	if err := member.Start(); err != nil {
		return nil, err
	}
	if err := member.ReadyV3(ctx); err != nil {
		return nil, member.WithLog(err)
	}
	if cluster.Gateway == nil {
		return member, nil
	}
	if err := cluster.Gateway.Start(); err != nil {
		return nil, err
	}
	return cluster.Gateway, cluster.Gateway.ReadyV3(ctx)
}

// fill adds clients until the server ends one. The others end with ctx.
func fill(ctx context.Context, server *procs.Member, k kind) (result, error) {
	before, err := procstat.Memory(server.Pid())
	if err != nil {
		return result{}, err
	}
	var opened int64
	var ended atomic.Int64
	firstEnd := make(chan error, 1)
	for ended.Load() == 0 && opened < int64(*most) && ctx.Err() == nil {
		for range batchSize {
			go func() {
				cause := k.wait(ctx, procs.Address(server.Client))
				if ended.Add(1) == 1 {
					firstEnd <- cause
				}
			}()
		}
		opened += batchSize
		time.Sleep(batchPause)
	}
	time.Sleep(time.Second) // for the responses to the last batches
	after, err := procstat.Memory(server.Pid())
	if err = errors.Join(err, ctx.Err()); err != nil {
		return result{}, server.WithLog(err)
	}
	r := result{clients: opened - ended.Load(), bytes: after.Anon - before.Anon, isFull: ended.Load() > 0}
	if r.clients < batchSize {
		return r, fmt.Errorf("the clients do not wait: %w", <-firstEnd)
	}
	return r, nil
}
