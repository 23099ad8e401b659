// Package monitortest tests monitoring from outside, with real members: metrics,
// probes, logs and traces, a rolling restart, and the dashboard and the alert
// rules of deployments against a real Prometheus. It has tests only.
package monitortest
