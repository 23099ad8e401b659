// Package observe provides the metrics, access log and traces of a member or a gateway.
//
// A process has one [Observer]. It holds the Prometheus registry and the log
// level, and wraps the HTTP handler to count, log and trace requests.
// [StartTracing] sends the spans to a collector. docs/monitoring.md describes the result.
//
// With the access log and tracing off, a request costs two clock readings and
// one histogram update, and allocates nothing. All other request metrics,
// including those with etcd's names, are derived when /metrics is read.
package observe
