package v3api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestV3Whoami(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := apitest.StartTwoAPIs(t)
		for _, p := range []v3auth.Permission{
			{Key: []byte("app/x"), Read: true}, // inside the role's prefix
			{Key: []byte("one"), Write: true},
			{Key: []byte("z"), RangeEnd: []byte{0}, Read: true},
		} {
			m.ChangeV3(v3auth.Command{Op: v3auth.OpGrantPermission, Role: "app", Permission: p})
		}
		address := apitest.Serve(t, m.Node, httpapi.Config{BcryptCost: 4})
		const (
			all    = `"permissions":{"read":[{"key":"AA==","range_end":"AA=="}],"write":[{"key":"AA==","range_end":"AA=="}]}}`
			none   = `"permissions":{"read":[],"write":[]}}`
			nobody = `"user":"","method":"none","roles":[],`
			app    = `{"key":"YXBwLw==","range_end":"YXBwMA=="}`
		)
		for _, c := range []struct {
			v2, v3      bool
			credentials string
			want        string // empty for 401
		}{
			{false, false, "", `{"enabled":false,"locked":false,` + nobody + `"root":true,` + all},
			{false, true, "", `{"enabled":true,"locked":false,` + nobody + `"root":false,` + none},
			{false, true, "root:v3", `{"enabled":true,"locked":false,"user":"root","method":"password","roles":["root"],"root":true,` + all},
			{false, true, "app:v3", `{"enabled":true,"locked":false,"user":"app","method":"password","roles":["app"],"root":false,"permissions":{` +
				`"read":[` + app + `,{"key":"eg==","range_end":"AA=="}],"write":[` + app + `,{"key":"b25l","range_end":"b25lAA=="}]}}`},
			{false, true, "app:wrong", ""},
			{true, false, "", `{"enabled":false,"locked":true,` + nobody + `"root":false,` + none},
			{true, false, "root:pw", `{"enabled":false,"locked":true,` + nobody + `"root":true,` + none},
		} {
			m.SetAuth(c.v2, c.v3)
			var headers []string
			if c.credentials != "" {
				headers = append(headers, apitest.Basic(c.credentials))
			}
			var resp *http.Response
			var body string
			poll.Until(t, "the member answers", func() bool {
				resp, body = apitest.Request(t, address, "GET", "/v3/auth/whoami", "", headers...)
				return resp.StatusCode < http.StatusInternalServerError
			})
			if rejected := resp.StatusCode == http.StatusUnauthorized; rejected != (c.want == "") || !rejected && strings.TrimSpace(body) != c.want {
				t.Errorf("v2 %t, v3 %t, %q: %s\ngot  %s\nwant %s", c.v2, c.v3, c.credentials, resp.Status, body, c.want)
			}
		}
	})
}
