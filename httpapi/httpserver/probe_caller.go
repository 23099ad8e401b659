package httpserver

import (
	"context"
	"net/http"
	"strings"
)

// This file tells a probe whose failure may kill the member from that of a load balancer. A nearly full disk
// should take a member out of a pool, but must not kill it: no restart mends that, and it must run to free space.

type metricsURL struct{}

// atMetricsURL marks the context of a request that has come to --listen-metrics-urls.
func atMetricsURL(ctx context.Context) context.Context {
	return context.WithValue(ctx, metricsURL{}, true)
}

// FromKubelet reports whether r is a probe of Kubernetes.
func FromKubelet(r *http.Request) bool { return strings.HasPrefix(r.UserAgent(), "kube-probe/") }

// MayKill reports whether r is a probe of Kubernetes, or has come where kubeadm sends its startup probe.
func MayKill(r *http.Request) bool { return FromKubelet(r) || r.Context().Value(metricsURL{}) != nil }
