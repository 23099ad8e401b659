//go:build e2e

package main

import (
	"net/http"
	"slices"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// TestE2EDNSWithoutQuorum takes away one member after the other, with auth enabled.
func TestE2EDNSWithoutQuorum(t *testing.T) {
	t.Parallel()
	settings, dirs := membersNamed(t, "a", "b", "c"), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	members := startMembers(t, settings, dirs, append(dnsFlags, "--auth-guest=all")...) // DNS and the writes have no user
	cluster := settings[0][slices.Index(settings[0], "--initial-cluster")+1]
	gateway := startProcess(t, t.TempDir(), append(dnsFlags, "--proxy=on", "--initial-cluster", cluster)...)
	strict := startProcess(t, t.TempDir(), append(dnsFlags, "--proxy=on", "--initial-cluster", cluster, "--dns-max-stale", "3s")...)
	change(t, members[0], enableDNSUser...)
	change(t, members[0], "PUT /v2/keys/services/web/a?value=10.0.0.1:80")
	awaitDNS(t, "web", "10.0.0.1", append(members, gateway, strict)...)

	first := memberAt(t, settings, endpointsOf(t, gateway.url)[0])
	second, last := (first+1)%3, (first+2)%3
	members[first].Stop(t, syscall.SIGKILL)
	poll.Until(t, "two members take a write", func() bool {
		status, _ := put(t, members[last].url, "/services/web/a", "10.0.0.2:80")
		return status == http.StatusOK
	})
	awaitDNS(t, "web", "10.0.0.2", members[last], gateway)

	members[second].Stop(t, syscall.SIGKILL)
	poll.Until(t, "the last member no longer trusts its users", func() bool {
		status, _ := get(t, members[last].url+"/v2/services")
		return status != http.StatusOK
	})
	awaitDNS(t, "web", "SERVFAIL", strict)
	awaitDNS(t, "web", "10.0.0.2", members[last], gateway)

	members[last].Stop(t, syscall.SIGKILL)
	gateway.awaitLog(t, "DNS cannot read the services")
	alone := launchMember(t, dirs[last], append(settings[last], dnsFlags...)...)
	awaitDNS(t, "web", "SERVFAIL", alone)
	awaitDNS(t, "web", "10.0.0.2", gateway)
	launchMember(t, dirs[first], settings[first]...)
	awaitDNS(t, "web", "10.0.0.2", alone, strict)
}
