package doctor

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/tlserror"
)

func TestAdviceNamesTheCause(t *testing.T) {
	const keyed = `witan_access_setting_info{flag="cluster-key",value="set"} 1`
	const moved = `witan_peer_url_mismatch{advertised="http://a:2380"} 1` + "\n"
	fails := func(reason string) string { return `witan_peer_connect_error{peer_id="b0",reason="` + reason + `"} 1` }
	expired := &tlserror.RefusedError{Err: x509.CertificateInvalidError{Reason: x509.Expired}, Cert: new(x509.Certificate)}
	down := errors.New("no response")
	for name, tc := range map[string]struct {
		metrics   string // of member a
		err       error  // of asking member b
		want, not string
	}{
		"wrong clock":            {keyed, expired, "NTP", "copy the current"},
		"expired file":           {"#", expired, "renew", "cluster key"},
		"wrong clock of a peer":  {fails(formats.OutOfDate), nil, "NTP", "firewalls"},
		"large packets with TLS": {fails(formats.Stalled), nil, "MTU", "firewalls"},
		"large packets":          {`witan_peer_stalls{peer_id="b0"} 1`, nil, "MTU", "firewalls"},
		"frozen member":          {fails(formats.Stalled), down, "Start it", "MTU"},
		"firewall":               {fails("no answer"), nil, "firewalls", "MTU"},
		"proxy":                  {fails(formats.Proxied), nil, "plain TCP", "firewalls"},
		"client port":            {fails(formats.NotPeerPort), nil, "--listen-peer-urls", "firewalls"},
		"stopped container":      {`witan_peer_dns_outage{peer_id="b0"} 1`, down, "Start it", "DNS"},
		"started once":           {moved + "witan_initial_cluster_ignored 2", nil, "directory aside", "the stored URL"},
		"moved":                  {moved + "witan_initial_cluster_ignored 0", nil, "member update", "of its own"},
	} {
		a := &Member{Identity: Identity{ID: "a0", Name: "a"}, State: StateReady}
		a.readMetrics(tc.metrics)
		b := &Member{Identity: Identity{ID: "b0", Name: "b"}, State: StateUnreachable, err: tc.err}
		if tc.err == nil {
			b.State = StateReady
			b.readMetrics("#")
		}
		members := []*Member{a, b}
		var f Findings
		f.checkAddresses(members)
		f.checkLeftover(a)
		f.checkLinks(a, members)
		f.checkState(b, members)
		if got := fmt.Sprint(f); !strings.Contains(got, tc.want) || strings.Contains(got, tc.not) {
			t.Errorf("%s: want %q without %q, got %s", name, tc.want, tc.not, got)
		}
	}
}
