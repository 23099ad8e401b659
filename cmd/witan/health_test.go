package main

import (
	"strings"
	"testing"
)

func TestHealthCommand(t *testing.T) {
	t.Parallel()
	ready, other := startProcess(t, t.TempDir()).url, startProcess(t, t.TempDir()).url
	// This member waits for a second one that never starts.
	waiting, peer, dead := freeURL(t), freeURL(t), freeURL(t)
	launchMember(t, t.TempDir(), "--listen-client-urls", waiting, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer+",other="+dead)

	for _, tt := range []struct {
		args, env string
		status    int
		want      string
	}{
		{"--wait 1m --endpoints " + ready, "", exitOK, ready + " is healthy"},
		{"--wait 1m", "ETCD_LISTEN_CLIENT_URLS=" + strings.Replace(ready, "127.0.0.1", "0.0.0.0", 1), exitOK, ready + " is healthy"},
		{"--wait 1m", "ETCD_LISTEN_CLIENT_URLS=" + waiting + " WITAN_LISTEN_METRICS_URLS=" + ready, exitOK, ready + " is healthy"},
		{"--wait 1m --endpoints " + ready + "," + ready + "/", "", exitOK, "… is healthy\n… is healthy"},
		{"--wait 1m --timeout 1m --endpoints " + ready + "," + other, "", exitFailed, "… 2 different clusters: …\n… is unhealthy: …"},
		{"--wait 1m --live --endpoints " + ready + "," + other, "", exitOK, "… is healthy\n… is healthy"},
		{"--wait 1m --live --endpoints " + waiting, "", exitOK, waiting + " is healthy"},
		{"--timeout 1m --endpoints " + waiting, "", exitFailed, waiting + " is unhealthy: …start…"},
		{"--timeout 1m --live --endpoints " + dead + "," + ready, "", exitFailed, dead + " is unhealthy: …refused\n" + ready + " is healthy"},
		{"--timeout 1m --endpoints " + ready + "/x", "", exitFailed, `… is unhealthy: /x/readyz answers 404 Not Found: "404 page not found"`},
		{"--endpoints localhost:2379", "", exitUsage, "witan: --endpoints: … is not a URL; …\n…"},
		{ready, "", exitUsage, "witan: … is not a flag; …\n…"},
		{"--ca-file main.go", "", exitFailed, "witan: --ca-file: main.go has no certificate: the file is neither PEM nor DER"},
	} {
		var out strings.Builder
		status := run(t.Context(), strings.Fields("health "+tt.args), strings.Fields(tt.env), &out, &out)
		if status != tt.status || !matchesLines(tt.want, strings.TrimSpace(out.String())) {
			t.Errorf("%s witan health %s: status %d\n%swant status %d\n%s", tt.env, tt.args, status, &out, tt.status, tt.want)
		}
	}
}
