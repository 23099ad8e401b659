package main

import (
	"context"
	"crypto/rand"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/procstat"
)

const (
	ballastKeyBytes  = 60 << 10
	watchesPerStream = 100
)

// grow opens watches at a member until its resident memory reaches the given size. They end with ctx.
//
// The kernel frees a process's memory before it closes its sockets, so a large leader is missed later. Watches of
// long keys fill the heap of either server within seconds, at default settings. Stored keys would take minutes in
// each round, and would mostly be in mapped files, whose pages the kernel need not free.
func (c *cluster) grow(ctx context.Context, m *procs.Member, resident int64) error {
	key := make([]byte, ballastKeyBytes)
	for {
		memory, err := procstat.Memory(m.Pid())
		if err != nil {
			return err
		}
		if memory.RSS >= resident {
			return nil
		}
		stream, err := pb.NewWatchClient(c.clients[m].conn).Watch(c.clients[m].withToken(ctx))
		if err != nil {
			return err
		}
		for range watchesPerStream {
			rand.Read(key[:16]) // a server may share equal keys
			if err := createWatch(stream, key, nil); err != nil {
				return fmt.Errorf("grow %s beyond %d MiB: %w", m.Name, memory.RSS>>20, err)
			}
		}
	}
}
