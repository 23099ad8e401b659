package access_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestForeignPageChangesNothingWithoutAuth(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		member := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		for _, address := range []string{member, apitest.ServeGateway(t, member)} {
			for _, line := range []string{
				"POST /v2/batch", "POST /v2/keys/q", "PUT /v2/keys/q", "DELETE /v2/keys/q", "POST /v2/members", "DELETE /v2/members/1",
				"PUT /v2/auth/enable", "PUT /v2/auth/users/root", "PUT /v2/auth/roles/r", "PUT /config/local/log",
				"POST /v3/kv/deleterange", "POST /v3beta/kv/put", "PUT /v3/keys/q", "DELETE /v3/keys/q",
			} {
				for _, header := range []string{"Origin: null", "Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site"} {
					apitest.Expect(t, address, line, "", http.StatusForbidden, "another origin", header)
				}
			}
			apitest.Expect(t, address, "GET /v2/keys/q", "", http.StatusNotFound, "", apitest.ForeignPage)
		}
	})
}

// Behind a proxy that replaces Host, and without TLS, a page's own requests have the headers of a foreign page's.
func TestOwnPageIsKnownByTheNeedForAPreflight(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const json, put = "Content-Type: application/json; charset=utf-8", `{"key":"aw=="}`
		member := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		for _, address := range []string{member, apitest.ServeGateway(t, member)} {
			for _, tt := range [][4]string{
				{"PUT", "/v2/keys/k", "", "Accept: */*"}, {"DELETE", "/v2/keys/k", "", "Accept: */*"},
				{"PUT", "/v3/keys/k", "", "Accept: */*"}, {"DELETE", "/v3/keys/k", "", "Accept: */*"},
				{"POST", "/v2/batch", `{"ops":[{"op":"set","key":"/b","value":"1"}]}`, json}, {"POST", "/v3/kv/put", put, json},
				{"POST", "/v2/keys/q", "", "X-Requested-With: XMLHttpRequest"}, {"POST", "/v3/kv/put", put, "X-Witan-Page-Allowed: true"},
			} {
				if resp, body := apitest.Request(t, address, tt[0], tt[1], tt[2], apitest.ForeignPage, tt[3]); resp.StatusCode/100 != 2 {
					t.Errorf("%q: %s %s", tt, resp.Status, body)
				}
				resp, _ := apitest.Request(t, address, "OPTIONS", tt[1], "", apitest.ForeignPage, "Access-Control-Request-Method: "+tt[0])
				if resp.Header.Get("Access-Control-Allow-Origin") != "" {
					t.Errorf("%q: the preflight is granted", tt)
				}
			}
			for _, header := range []string{
				"Accept: application/json", "Content-Type: text/plain; application/json", "Content-Type: application/json;,text/plain",
				"Content-Type: application/x-www-form-urlencoded", "Content-Type: multipart/form-data; boundary=b",
				"Content-Type: text/ping", "Content-Type: application/csp-report",
				"X-Requested-With: com.example.app", "X-Request-Id: 1", apitest.Basic("root:pw"),
			} {
				for _, line := range []string{"POST /v2/keys/q", "POST /v2/batch", "POST /v2/members", "POST /v3/kv/put"} {
					apitest.Expect(t, address, line, "", http.StatusForbidden, "another origin", apitest.ForeignPage, header)
				}
			}
			apitest.Expect(t, address, "GET /v3/watch", "", http.StatusForbidden, "another origin", apitest.ForeignPage, json, "Connection: Upgrade", "Upgrade: websocket")
		}
	})
}

func TestAllowedPagesWriteWithoutAuth(t *testing.T) {
	t.Parallel()
	m := apitest.V3Node(t)
	plain := apitest.Serve(t, m, httpapi.Config{})
	for _, header := range []string{"Accept: */*", "Sec-Fetch-Site: same-origin"} {
		apitest.Expect(t, plain, "POST /v2/keys/q", "", http.StatusCreated, "", header)
	}
	apitest.Expect(t, plain, "POST /v2/keys/q", "", http.StatusCreated, "", apitest.ForeignPage, "X-Witan-Page-Allowed: true") // the console, Host replaced
	var anyOrigin []string
	for _, origin := range []string{"https://page.example", "*"} {
		cors := []string{origin}
		anyOrigin = []string{apitest.Serve(t, m, httpapi.Config{CORS: cors}), apitest.ServeGatewayWith(t, gateway.Config{CORS: cors}, "http://"+plain)}
		for _, address := range anyOrigin {
			h, _ := apitest.Expect(t, address, "POST /v2/keys/q", "", http.StatusCreated, "", apitest.ForeignPage)
			if allowed := h.Get("Access-Control-Allow-Headers"); strings.Contains(strings.ToLower(allowed), "page-allowed") {
				t.Errorf("a page may send %s", allowed)
			}
		}
	}
	apitest.EnableAuth(t, m)
	for _, address := range anyOrigin {
		apitest.Expect(t, address, "POST /v2/keys/q", "", http.StatusForbidden, "another origin", apitest.ForeignPage, apitest.Basic("root:pw"))
	}
}
