package main

import (
	"cmp"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

// accessSettings returns the metric from which doctor learns whether all members admit the same callers.
// Metrics are public, so it tells only whether a file or a list of names is set.
func accessSettings(c *config.Config) prometheus.Collector {
	info := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "witan_access_setting_info", Help: "A flag that decides who gets in, and should be the same on all members.",
	}, []string{"flag", "value"})
	clients, peers := &c.TLS.Client, c.TLS.Peer()
	for flag, set := range map[string]bool{
		"cluster-key":                  c.ClusterKey != "",
		"cert-file":                    clients.CertFile != "" || clients.Auto,
		"trusted-ca-file":              clients.CAFile != "",
		"client-cert-auth":             clients.CertAuth,
		"client-crl-file":              clients.CRLFile != "",
		"client-cert-allowed-cn":       len(clients.AllowedCNs) > 0,
		"client-cert-allowed-hostname": len(clients.AllowedHosts) > 0,
		"peer-trusted-ca-file":         peers.CAFile != "",
		"peer-crl-file":                peers.CRLFile != "",
		"peer-cert-allowed-cn":         len(peers.AllowedCNs) > 0,
		"peer-cert-allowed-hostname":   len(peers.AllowedHosts) > 0,
		"cors":                         len(c.CORS) > 0,
		"host-whitelist":               len(c.HostWhitelist) > 0,
	} {
		info.WithLabelValues(flag, map[bool]string{true: "set", false: "not set"}[set]).Set(1)
	}
	tokens, _, _ := strings.Cut(c.AuthToken, ",")
	info.WithLabelValues("auth-token", cmp.Or(tokens, "simple")).Set(1)
	return info
}
