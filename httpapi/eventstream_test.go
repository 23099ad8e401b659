package httpapi_test

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Some clients compare the whole Content-Type, and others read Latin-1 if it names no charset.
func TestEventStreamsAreASCII(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const repeats = 8000 // for more than one write
		value, escaped := strings.Repeat("é€😀", repeats), strings.Repeat(`\u00e9\u20ac\ud83d\ude00`, repeats)
		member := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		gateway := apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+member)
		for write, stream := range map[string]string{
			"PUT /v2/keys/a?raw=true":    "/v2/keys/a?wait=true&waitIndex=1&timeout=1s",
			"PUT /v3/keys/a":             "/v3/keys/a?wait=true&revision=1&timeout=1s",
			"POST /v2/topics/a/messages": "/v2/topics/a/messages?timeout=1s",
			"POST /v2/elections/a":       "/v2/elections/a?timeout=1s",
		} {
			apitest.Expect(t, member, write, value, 201, "", "Content-Type: text/plain")
			for name, address := range map[string]string{"member": member, "gateway": gateway} {
				resp, body := apitest.Request(t, address, "GET", stream, "", apitest.AcceptEvents)
				if got := resp.Header.Get("Content-Type"); got != "text/event-stream" || !strings.Contains(body, `"`+escaped+`"`) {
					t.Errorf("%s at the %s: got %s, %.100q", stream, name, got, body)
				}
			}
		}
	})
}
