package client

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"sync"

	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// isDirect reports whether an endpoint is known to be the client URL of exactly one member, so that probes reach the
// same member as any other request. Each endpoint is asked once.
func (c *Client) isDirect(endpoint *url.URL) bool {
	ask, _ := c.direct.LoadOrStore(endpoint.String(), sync.OnceValue(func() bool { return c.membersAt(endpoint) == 1 }))
	return ask.(func() bool)()
}

// membersAt returns how many members advertise an endpoint, or 0 after a failure.
func (c *Client) membersAt(endpoint *url.URL) (n int) {
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	req, err := unixsocket.NewGet(ctx, endpoint, "/v2/members")
	if err != nil {
		return 0
	}
	req.Header.Set("User-Agent", ProbeUserAgent)
	resp, err := c.config.Transport.RoundTrip(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	var list struct {
		Members []struct{ ClientURLs []string }
	}
	if json.NewDecoder(resp.Body).Decode(&list) != nil {
		return 0
	}
	for _, member := range list.Members {
		if slices.Contains(member.ClientURLs, endpoint.String()) {
			n++
		}
	}
	return n
}
