package httpapi_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestEveryWriteHonoursOrRejectsDryRun(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const rejection = "can preview their changes"
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		index := s.Write("/x/k=kept")
		s.Expect("PUT /v3/keys/x", 201, "")
		before := s.Tree()
		previews := map[string]struct{ query, body string }{
			route.Undo:            {query: "&index=" + index},
			route.Undo + "/*":     {query: "&index=" + index},
			route.V3Undo:          {query: "&index=2"},
			route.Settings + "/*": {body: `{"k":"changed"}`},
		}
		variable := regexp.MustCompile(`\{\w+\}|\*`)
		for _, rt := range route.Table {
			if rt.Protocol != route.HTTP1 || rt == route.NotFound || rt.Call != "" && route.OfCall(rt.Call).Effect == route.Reads {
				continue
			}
			target := variable.ReplaceAllStringFunc(rt.Pattern, func(part string) string {
				if part == "*" && rt.Methods == "" { // deep enough to match no other row
					return "x/x/x/x/x"
				}
				return "x"
			})
			for _, method := range []string{"PUT", "POST", "DELETE", "PATCH"} {
				switch line := method + " " + target + "?dryRun=true"; {
				case !rt.Allows(method):
				case rt.DryRun:
					apitest.Expect(t, s.Address, line+previews[rt.Pattern].query, previews[rt.Pattern].body, 200, `"changes":[{`)
				default:
					if status, body := apitest.SendJSON(t, method, "http://"+s.Address+target+"?dryRun=true", ""); status != 400 || !strings.Contains(body, rejection) {
						t.Errorf("%s: %d %s", line, status, body)
					}
				}
			}
		}
		const form = "Content-Type: application/x-www-form-urlencoded"
		for _, spelling := range []string{"dryRun", "dryRun=1", "dryrun=true", "dry-run=All", "dry_run=yes", "dryRun=false&dryRun=true"} {
			s.Expect("DELETE /v2/keys/x/k?"+spelling, 400, rejection)
			apitest.Expect(t, s.Address, "DELETE /v2/keys/x/k", spelling, 400, rejection, form)
			apitest.Expect(t, s.Address, "PUT /v2/keys/x/k", "value=1&"+spelling, 400, rejection, form)
		}
		apitest.Expect(t, s.Address, "POST /v3/kv/deleterange", `{"key":"eA==","dryRun":true}`, 400, rejection)
		apitest.Expect(t, s.Address, "DELETE /v2/keys/x/k", `form-data; name="dryRun"`, 400, rejection, "Content-Type: multipart/form-data; boundary=b")
		s.ExpectTree(before)
		s.Expect("GET /v3/keys/x?", 200, "")

		// A value may say anything.
		apitest.Expect(t, s.Address, "PUT /v2/keys/dryRun?dryRun=false", "value=dryRun=true", 201, "", form)
		for _, line := range []string{"PUT /v2/keys/raw?raw=true", "PUT /v3/keys/raw", "POST /v2/queues/q/jobs"} {
			apitest.Expect(t, s.Address, line, `{"dryRun":true}`, 201, "", form)
		}
	})
}
