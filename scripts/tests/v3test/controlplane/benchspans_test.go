package controlplane

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// spanCollector receives the API server's traces, which have the exact duration of each request to the store.
// The metric etcd_request_duration_seconds is too coarse for a p99: its first buckets end at 5 and 25 ms.
type spanCollector struct {
	collector.UnimplementedTraceServiceServer
	config string // the file for --tracing-config-file

	mu       sync.Mutex
	requests []storageRequest // in the order in which they ended
}

type storageRequest struct {
	start, end time.Time
	isRead     bool
}

func startSpanCollector(t *testing.T) *spanCollector {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	c := &spanCollector{config: writeTemp(t, fmt.Sprintf(`
apiVersion: apiserver.config.k8s.io/v1
kind: TracingConfiguration
endpoint: %s
samplingRatePerMillion: 1000000
`, listener.Addr()))}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, c)
	go func() { _ = server.Serve(listener) }() // between fails if no spans arrive
	t.Cleanup(server.Stop)
	return c
}

func (c *spanCollector) Export(_ context.Context, batch *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range batch.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				if method, isKV := strings.CutPrefix(span.Name, "etcdserverpb.KV/"); isKV {
					c.requests = append(c.requests, storageRequest{
						start:  time.Unix(0, int64(span.StartTimeUnixNano)),
						end:    time.Unix(0, int64(span.EndTimeUnixNano)),
						isRead: method == "Range",
					})
				}
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

// between returns the durations in seconds of the requests that started in a period.
func (c *spanCollector) between(t *testing.T, from, to time.Time) (reads, writes []float64) {
	t.Helper()
	servers.Eventually(t, func() error { // spans arrive in batches, and leases are renewed all the time
		c.mu.Lock()
		defer c.mu.Unlock()
		if len(c.requests) == 0 || c.requests[len(c.requests)-1].start.Before(to) {
			return errors.New("the API server has not sent the spans of the whole round")
		}
		return nil
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.requests {
		switch seconds := r.end.Sub(r.start).Seconds(); {
		case r.start.Before(from), r.start.After(to):
		case r.isRead:
			reads = append(reads, seconds)
		default:
			writes = append(writes, seconds)
		}
	}
	if len(reads) == 0 || len(writes) == 0 {
		t.Fatalf("the round has %d reads and %d writes", len(reads), len(writes))
	}
	return reads, writes
}
