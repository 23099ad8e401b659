package observe

import (
	dto "github.com/prometheus/client_model/go"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// GatewayMembers is the name of a gauge that only gateways register. A process
// that has it exports the names of etcd's proxy, and not those of a member.
const GatewayMembers = "witan_gateway_members"

// mainGroup returns the label of the group whose leader v3's Status names: the v3 group, if the member has it.
func mainGroup(byName map[string]*dto.MetricFamily) string {
	for _, m := range byName["witan_group_is_leader"].GetMetric() {
		for _, l := range m.Label {
			if l.GetValue() == "flat" {
				return "flat"
			}
		}
	}
	return "0"
}

// etcdMemberMetrics are the names that dashboards for etcd look for (docs/internals/v2-contract.md §4.6).
func etcdMemberMetrics(mainGroup string) []derived {
	method, action, peer := []string{"method"}, []string{"action"}, []string{"peer_id"}
	keys := func(l map[string]string) bool { return l["route"] == "/v2/keys" && l["method"] != Watch.String() }
	failed := func(l map[string]string) bool { return keys(l) && l["code"] >= "400" }
	successful := func(l map[string]string) bool { return keys(l) && l["code"] < "400" }
	watches := func(l map[string]string) bool { return l["method"] == Watch.String() }
	reads := func(l map[string]string) bool { return l["action"] == "get" }
	writes := func(l map[string]string) bool { return l["action"] != "get" }
	main := func(l map[string]string) bool { return l["group"] == mainGroup }
	v3Group := func(l map[string]string) bool { return l["group"] == "flat" }
	v3 := func(l map[string]string) bool { return l["kind"] == "v3" }
	v2 := func(l map[string]string) bool { return !v3(l) }
	all := []derived{
		// etcd 2.3
		{name: "etcd_http_received_total", from: requestDurations, by: method, where: keys, count: true},
		{name: "etcd_http_failed_total", from: requestDurations, by: []string{"method", "code"}, where: failed, count: true},
		{name: "etcd_http_successful_duration_second", from: requestDurations, by: method, where: successful},
		{name: "etcd_server_proposal_durations_seconds", from: "witan_proposal_duration_seconds"},
		{name: "etcd_server_pending_proposal_total", from: "witan_proposals_pending"},
		{name: "etcd_server_proposal_failed_total", from: "witan_proposals_failed_total"},
		{name: "etcd_server_file_descriptors_used_total", from: "process_open_fds"},
		{name: "etcd_wal_fsync_durations_seconds", from: "witan_raft_log_fsync_duration_seconds"},
		{name: "etcd_wal_last_index_saved", from: "witan_group_last_index"},
		{name: "etcd_snapshot_save_total_durations_seconds", from: "witan_snapshot_duration_seconds"},
		{name: "etcd_rafthttp_message_sent_failed_total", from: "witan_peer_appends_failed_total"},
		// etcd 3
		{name: "etcd_http_successful_duration_seconds", from: requestDurations, by: method, where: successful},
		{name: "etcd_server_has_leader", from: "witan_has_leader"},
		{name: "etcd_server_is_leader", from: "witan_group_is_leader", where: main},
		{name: "etcd_server_leader_changes_seen_total", from: "witan_group_leader_changes_total", where: main},
		{name: "etcd_server_proposals_committed_total", from: "witan_group_commit_index"},
		{name: "etcd_server_proposals_applied_total", from: "witan_group_applied_index"},
		{name: "etcd_server_proposals_pending", from: "witan_proposals_pending"},
		{name: "etcd_server_proposals_failed_total", from: "witan_proposals_failed_total"},
		{name: "etcd_disk_wal_fsync_duration_seconds", from: "witan_raft_log_fsync_duration_seconds"},
		{name: "etcd_disk_backend_commit_duration_seconds", from: "witan_apply_duration_seconds"},
		{name: "etcd_debugging_snap_save_total_duration_seconds", from: "witan_snapshot_duration_seconds"},
		{name: "etcd_server_is_learner", from: "witan_is_learner"},
		{name: "etcd_network_peer_sent_bytes_total", from: "witan_peer_sent_bytes_total", by: peer, as: "To"},
		{name: "etcd_network_peer_received_bytes_total", from: "witan_peer_received_bytes_total", by: peer, as: "From"},
		{name: "etcd_network_peer_sent_failures_total", from: "witan_peer_send_failures_total", by: peer, as: "To"},
		{name: "etcd_network_peer_round_trip_time_seconds", from: "witan_peer_round_trip_seconds", by: peer, as: "To"},
		{name: "etcd_network_client_grpc_received_bytes_total", from: callBytesIn},
		{name: "etcd_network_client_grpc_sent_bytes_total", from: callBytesOut},
		{name: "etcd_debugging_mvcc_db_total_size_in_bytes", from: "witan_store_size_bytes", where: v3Group},
		{name: "etcd_mvcc_db_total_size_in_bytes", from: "witan_store_size_bytes", where: v3Group},
		{name: "etcd_mvcc_db_total_size_in_use_in_bytes", from: "witan_v3_used_bytes"},
		{name: "etcd_server_quota_backend_bytes", from: "witan_v3_quota_bytes"},
		{name: "etcd_debugging_mvcc_keys_total", from: "witan_v3_keys"},
		{name: "etcd_debugging_mvcc_current_revision", from: "witan_v3_revision"},
		{name: "etcd_debugging_mvcc_compact_revision", from: "witan_v3_compacted_revision"},
		{name: "etcd_debugging_mvcc_watcher_total", from: "witan_watchers", where: v3},
	}
	for _, store := range []string{"etcd_store_", "etcd_debugging_store_"} {
		all = append(all,
			derived{name: store + "reads_total", from: "witan_store_operations_total", by: action, where: reads},
			derived{name: store + "writes_total", from: "witan_store_operations_total", by: action, where: writes},
			derived{name: store + "expires_total", from: "witan_ttl_expired_total"},
			derived{name: store + "watch_requests_total", from: requestDurations, where: watches, count: true},
			derived{name: store + "watchers", from: "witan_watchers", where: v2},
		)
	}
	return all
}

// etcdCallMetrics are the names under which etcd and its gRPC proxy count calls.
func etcdCallMetrics() []derived {
	method := []string{"grpc_type", "grpc_service", "grpc_method"}
	timed := func(l map[string]string) bool {
		return !waitsForClients(route.OfCall("/" + l["grpc_service"] + "/" + l["grpc_method"]))
	}
	return []derived{
		{name: "grpc_server_started_total", from: callsStarted, by: method},
		{name: "grpc_server_handled_total", from: callDurations, by: []string{"grpc_type", "grpc_service", "grpc_method", "grpc_code"}, count: true},
		{name: "grpc_server_handling_seconds", from: callDurations, by: method, where: timed},
	}
}

// etcdProxyMetrics are the names that dashboards for etcd's proxy look for.
func etcdProxyMetrics() []derived {
	method := []string{"method"}
	forwarded := func(l map[string]string) bool {
		return l["route"] != "/metrics" && l["route"] != "/livez" && l["route"] != "/readyz"
	}
	dropped := func(l map[string]string) bool { return forwarded(l) && (l["code"] == "502" || l["code"] == "503") }
	handled := func(l map[string]string) bool { return forwarded(l) && !dropped(l) }
	return []derived{
		{name: "etcd_proxy_requests_total", from: requestDurations, by: method, where: forwarded, count: true},
		{name: "etcd_proxy_handled_total", from: requestDurations, by: []string{"method", "code"}, where: handled, count: true},
		{name: "etcd_proxy_dropped_total", from: requestDurations, by: method, where: dropped, count: true},
		{name: "etcd_proxy_handling_duration_seconds", from: requestDurations, by: method, where: handled},
	}
}
