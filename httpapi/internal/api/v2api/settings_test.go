package v2api_test

import (
	"testing"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func TestSettings(t *testing.T) {
	t.Parallel()
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		missing := apitest.SettingsPoll(t, address, `"exists":false,"values":{}}`)
		expect := apitest.BeginPoll(t, address, missing)
		apitest.SetKey(t, b, "/app/_hidden", "h")
		expect(200, `"exists":true,"values":{}}`)

		apitest.SetKey(t, b, "/app/db/host", "a")
		first := apitest.SettingsPoll(t, address, `"values":{"db/host":"a"}}`)
		apitest.SetKey(t, b, "/app/db/host", "b")
		apitest.SetKey(t, b, "/app/db/host", "a")
		expect = apitest.BeginPoll(t, address, first)
		for _, same := range []string{"db/host?value=a&ttl=9", "db/host?refresh=true&ttl=3", "_hidden?value=i", "empty?dir=true"} {
			apitest.Request(t, address, "PUT", "/v2/keys/app/"+same, "")
		}
		apitest.BeginPoll(t, address, first+"&timeout=1s")(200, `"db/host":"a"`)
		expect(200, `"exists":true,"values":{}}`) // by the expiry, and no sooner

		apitest.SetKey(t, b, "/app/\xff", "v")
		apitest.SetKey(t, b, "/app/k", "\xfe")
		expect = apitest.BeginPoll(t, address, apitest.SettingsPoll(t, address, `"values":{},"base64":{"aw==":"/g==","/w==":"dg=="}}`))
		apitest.Expect(t, address, "GET /v2/settings/app/?hidden=true&wait=true", "", 200, `"values":{"_hidden":"i"}`)
		apitest.Expect(t, address, "GET /v2/settings/app/k", "", 400, `"errorCode":104`)
		apitest.Expect(t, address, "GET /v2/settings/app/k/below", "", 200, `"exists":false`)
		apitest.Expect(t, address, "GET /v2/settings/app?waitIndex=4", "", 400, "does not apply")
		if root := apitest.BeginPoll(t, address, "/v2/settings/?hidden=true"); len(b.Status().Groups) == 1 {
			root(200, `{"app/_hidden":"i"}`)
		} else {
			root(400, "name a directory")
		}
		apitest.Expect(t, address, "DELETE /v2/keys/app?recursive=true", "", 200, "")
		expect(200, `"exists":false`)

		app, root := apitest.Basic("app:pw"), apitest.Basic("root:pw")
		apitest.AddUser(t, b, "app", "/app/*", "")
		guest := apitest.BeginPoll(t, address, missing)
		apitest.EnableAuth(t, b)
		guest(401, "")
		apitest.SettingsPoll(t, address, "", app)
		revoked, allowed := apitest.BeginPoll(t, address, missing, app), apitest.BeginPoll(t, address, missing, root)
		apitest.ChangeAuth(t, b, v2auth.Command{Op: v2auth.OpDeleteRole, Name: "app"})
		revoked(401, "")
		apitest.SetKey(t, b, "/app/k", "secret")
		allowed(200, "secret")
	})
}
