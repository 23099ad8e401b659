package main

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestListenErrorBlamesDNSOnlyForTheNameInAddress(t *testing.T) {
	bind := &net.OpError{Op: "listen", Net: "tcp", Err: syscall.EADDRNOTAVAIL}
	for _, tc := range []struct {
		address, host string
		stale         bool
	}{
		{"b.test", "b.test", true},
		{"b.test", "192.0.2.1", false},
		{"192.0.2.1", "192.0.2.1", false},
		{"", "192.0.2.1", false},
	} {
		got := explainListenError(fmt.Errorf("--listen-client-urls: https://%s:2379: %w", tc.host, bind), tc.address).Error()
		if strings.HasPrefix(got, "--address") != tc.stale || strings.Contains(got, "DNS") != tc.stale {
			t.Errorf("%+v: %s", tc, got)
		}
	}
}
