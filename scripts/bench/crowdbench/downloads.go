package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	fileBytes  = 900_000
	smallBytes = 200_000

	// A device reads 1 Mbit/s, in pieces.
	pieceBytes = 12_500
	pieceTime  = 100 * time.Millisecond

	// probeRounds is how often the small reads are made, once a second. The devices then read at full speed,
	// because the last of them would take minutes.
	probeRounds = 15
)

// downloadSlowly lets n devices on slow links fetch a file, while another client makes smaller reads of every kind.
func downloadSlowly(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	member := c.Members[0]
	probes, err := prepareSmallReads(ctx, member)
	if err != nil {
		return err
	}
	if err := newHTTPClient(member).send(ctx, http.MethodPut, "/v2/keys/file?raw=true", randomValue(fileBytes)); err != nil {
		return err
	}
	devices, err := dialHTTP(ctx, member, n)
	if err != nil {
		return err
	}
	for _, d := range devices {
		if err := d.conn.(*net.TCPConn).SetReadBuffer(64 << 10); err != nil { // or the kernel would take the whole file
			return err
		}
	}
	link := make(slowLink)
	var downloads sync.WaitGroup
	downloads.Go(func() { t.atOnce(n, func(i int) error { return devices[i].get(ctx, "/v2/keys/file", link) }) })
	slowest, err := slowestOf(probes)
	close(link)
	downloads.Wait()
	t.note = fmt.Sprintf("slowest read of about 200 KB: %d ms", slowest.Milliseconds())
	return err
}

// slowLink discards what is written to it, at the speed of a device until it is closed.
type slowLink chan struct{}

func (l slowLink) Write(p []byte) (int, error) {
	select {
	case <-l:
	case <-time.After(pieceTime * time.Duration(len(p)) / pieceBytes):
	}
	return len(p), nil
}

// prepareSmallReads stores a value in each API, a directory and a service, and returns a read of each.
func prepareSmallReads(ctx context.Context, member *procs.Member) ([]func() error, error) {
	client := newBystander(member)
	values := map[string]string{"/small": string(randomValue(smallBytes))}
	for i := range 1800 {
		values[fmt.Sprint("/services/web/i", i)] = fmt.Sprintf("10.1.%d.%d:8080", i/250, i%250+1)
	}
	if err := storeV2(ctx, client, values); err != nil {
		return nil, err
	}
	if err := client.send(ctx, http.MethodPut, "/v3/keys/small", randomValue(smallBytes)); err != nil {
		return nil, err
	}
	conns, err := dialGRPC(ctx, member, 1)
	if err != nil {
		return nil, err
	}
	reads := []func() error{func() error {
		_, err := invokeRaw(ctx, conns[0], pb.KV_Range_FullMethodName, bytesField(keyField, []byte("small")))
		return err
	}}
	for _, path := range []string{"/v2/keys/small", "/v2/keys/services/web", "/v2/services/web", "/v3/keys/small"} {
		reads = append(reads, func() error { return client.get(ctx, path, io.Discard) })
	}
	return reads, nil
}

// slowestOf makes the reads probeRounds times, and returns the longest that one has taken.
func slowestOf(reads []func() error) (slowest time.Duration, _ error) {
	seconds := time.Tick(time.Second)
	for range probeRounds {
		<-seconds
		for _, read := range reads {
			begun := time.Now()
			if err := read(); err != nil {
				return 0, fmt.Errorf("a small read has failed after %v: %w", time.Since(begun).Round(time.Second), err)
			}
			slowest = max(slowest, time.Since(begun))
		}
	}
	return slowest, nil
}
