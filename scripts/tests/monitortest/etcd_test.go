package monitortest

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// mixinSeries are what the dashboard and the alerts of etcd's monitoring mixin (contrib/mixin) select.
var mixinSeries = strings.Fields(`
	etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_failed_total
	etcd_server_proposals_pending etcd_server_proposals_committed_total etcd_server_proposals_applied_total
	etcd_disk_wal_fsync_duration_seconds_bucket etcd_disk_backend_commit_duration_seconds_bucket
	etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes etcd_server_quota_backend_bytes
	etcd_network_client_grpc_received_bytes_total etcd_network_client_grpc_sent_bytes_total process_resident_memory_bytes
	grpc_server_started_total grpc_server_handled_total grpc_server_handling_seconds_bucket
	etcd_network_peer_sent_bytes_total{To=" etcd_network_peer_received_bytes_total{From="
	etcd_network_peer_sent_failures_total{To=" etcd_network_peer_round_trip_time_seconds_bucket{To="`)

// useV3 keeps a watch open, and goes on making puts and calls that are rejected, until stop is called.
func useV3(t *testing.T, url string) (stop func()) {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	binaries.Eventually(t, "a put of the v3 API", func() bool { _, err := c.Put(t.Context(), "key", "value"); return err == nil })
	ctx, cancel := context.WithCancel(t.Context())
	c.Watch(ctx, "other")
	var running sync.WaitGroup
	running.Go(func() {
		for pace := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-pace {
			_, _ = c.Put(ctx, "key", "value") // the metrics say how both have ended
			_, _ = c.Get(ctx, "")
		}
	})
	return func() { cancel(); running.Wait() }
}

func TestNamesOfEtcdsMixin(t *testing.T) {
	t.Parallel()
	members := binaries.StartCluster(t, 2)
	m := members[0]
	const watch = `grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}`
	awaitMetrics(t, m.URL, `grpc_server_started_total{`+watch+` 0`, `etcd_network_client_grpc_sent_bytes_total 0`)
	defer useV3(t, m.URL)()
	awaitMetrics(t, m.URL, `grpc_server_started_total{`+watch+` 1`, `grpc_server_handled_total{grpc_code="OK",`+watch+` 0`, `etcd_debugging_mvcc_keys_total 1`)
	for _, series := range mixinSeries {
		binaries.Eventually(t, "/metrics has "+series, func() bool { return strings.Contains(get(m.URL+"/metrics"), "\n"+series) })
	}
	expectPositive(t, m, "etcd_network_client_grpc_received_bytes_total", "etcd_network_client_grpc_sent_bytes_total",
		"etcd_network_peer_sent_bytes_total", "etcd_network_peer_received_bytes_total", "etcd_disk_backend_commit_duration_seconds_count")
	binaries.Eventually(t, "a leader has timed a round trip", func() bool {
		return isPositive(m, "etcd_network_peer_round_trip_time_seconds_count") || isPositive(members[1], "etcd_network_peer_round_trip_time_seconds_count")
	})
	expectDocumented(t, get(m.URL+"/metrics"))

	members[1].Kill()
	expectPositive(t, m, "etcd_network_peer_sent_failures_total")
}
