package health

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// findLocal reports whether it has found this machine's member, and then leaves it among o.endpoints. Before,
// o.endpoints has the default URL.
//
// The command is the check between two restarts, so it must never pass for other machines alone. But a copy of
// root.env often names only the first machine, which is then asked for the members. The URLs of o.cluster
// are checked beside the local member, because scripts wait for a whole cluster in this way.
func (o *options) findLocal(ctx context.Context, client *http.Client, isLocal func(context.Context, string) bool) bool {
	here := func(endpoint string) bool { return isLocal(ctx, endpoint) }
	if slices.ContainsFunc(o.cluster, here) {
		o.endpoints = o.cluster
		return true
	}
	for _, endpoint := range o.cluster {
		var list struct {
			Members []struct{ ClientURLs []string }
		}
		if resp, err := askEndpoint(ctx, client, endpoint, "/v2/members"); err != nil || json.Unmarshal(resp.Body, &list) != nil {
			continue
		}
		for _, member := range list.Members {
			for _, u := range member.ClientURLs {
				if strings.HasPrefix(u, "https://") && here(u) {
					o.endpoints = append(slices.Clone(o.cluster), u)
					return true
				}
			}
		}
	}
	_, err := askHealth(ctx, client, o.endpoints[0], "/livez")
	return err == nil // the variable is for another cluster
}

// isLocal reports whether an endpoint is a socket or an address of this machine.
func (o *options) isLocal(ctx context.Context, endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil || unixsocket.Is(u) {
		return err == nil
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", u.Hostname()) // after an error, nothing is known to be local
	own, _ := net.InterfaceAddrs()
	return slices.ContainsFunc(ips, func(ip net.IP) bool {
		return ip.IsLoopback() || ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
			network, ok := a.(*net.IPNet)
			return ok && network.IP.Equal(ip)
		})
	})
}
