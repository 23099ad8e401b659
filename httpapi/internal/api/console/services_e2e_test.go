//go:build e2e

package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EInstancesAndHosts(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	t.Run("removal", func(t *testing.T) { staleRemoval(t, m.URL) })
	t.Run("clock", func(t *testing.T) { wrongClock(t, m.URL) })
	t.Run("last", func(t *testing.T) { drainBecomesTheLast(t, m.URL) })
	t.Run("host", func(t *testing.T) { hostDialogs(t, m.URL) })
	t.Run("owner", func(t *testing.T) { undrainOnADrainedHost(t, m.URL) }) // last, because it enables auth
}

func openService(t *testing.T, base, name string) inUse {
	t.Helper()
	return inUse{page: openPage(t, base, "#/in-use?list=services&name="+name)}
}

func staleRemoval(t *testing.T, base string) {
	output := strings.Repeat("connecting\n", 30) + markupName + " has no database"
	send(t, "PUT", base+"/v2/services/api/a/down", quote(params{"address": "10.0.0.1:80", "reason": "check failed", "output": output}))
	u := openService(t, base, "api")
	u.expectStatus(http.StatusConflict)
	dialog := u.within("dialog")
	u.click("Show the output")
	dialog.see(output)
	u.gone(`\x0a`)
	u.picture("check-output")
	u.confirm("Close")
	u.picture("instance-down")

	u.click("Remove")
	send(t, "PUT", base+"/v2/services/api/a?ttl=600", "10.0.0.1:80")
	dialog.click("Remove")
	dialog.see("nothing was removed, because it is registered")
	u.has("/v2/services/api/a", "10.0.0.1:80")
}

func wrongClock(t *testing.T, base string) {
	record := quote(params{"value": "10.0.0.2:80", "reason": "sick", "since": time.Now().Add(-9*time.Minute - 5*time.Second)})
	send(t, "PUT", base+"/v2/keys/services/old/_down/a", "value="+url.QueryEscape(record))
	p := newPage(t, base)
	p.cdp("Page.addScriptToEvaluateOnNewDocument", params{"source": `{ const now = Date.now; Date.now = () => now() - 20 * 60_000; }`}, nil)
	p.open("#/in-use?list=services&name=old")
	p.waitFor(`/for (9|1\d)m/.test(document.querySelector("tbody").innerText)`)
}

func drainBecomesTheLast(t *testing.T, base string) {
	send(t, "PUT", base+"/v2/services/pair/a?ttl=600", "10.0.0.3:80")
	u := openService(t, base, "pair")
	u.see("10.0.0.3:80")
	send(t, "PUT", base+"/v2/services/pair/b?ttl=600", `{"address":"10.0.0.4:80","weight":0}`)
	u.see("10.0.0.4:80")
	u.click("Drain")
	dialog := u.within("dialog")
	dialog.see("last serving instance")
	send(t, "PATCH", base+"/v2/services/pair/b", `{"weight":1}`)
	dialog.click("Drain")
	dialog.see("the details above are different now")
	dialog.gone("last serving instance")
	u.has("/v2/services/pair/a", `"weight":1`)
}

func hostDialogs(t *testing.T, base string) {
	send(t, "PUT", base+"/v2/services/shop/a?ttl=600", `{"address":"10.0.0.5:80","weight":4}`)
	send(t, "PUT", base+"/v3/keys/%2Fservices/grpc/a", `{"Op":0,"Addr":"10.0.0.5:9000"}`)
	u := openService(t, base, "shop")
	u.expectStatus(http.StatusConflict)
	dialog := u.within("dialog")
	u.click("Drain host")
	dialog.see("shop 10.0.0.5:80 4")
	u.fill("Reason", strings.Repeat("ü", 129))
	u.waitFor(`document.querySelector("dialog [type=text]").validationMessage.includes("258 bytes")`)
	u.fill("Reason", strings.Repeat("ü", 128))

	send(t, "PUT", base+"/v2/services/mail/a?ttl=600", `{"address":"10.0.0.5:25","weight":2}`)
	dialog.click("Drain host")
	dialog.see("the details above are different now", "mail 10.0.0.5:25 2")
	u.shot("drain-host")
	dialog.click("Drain host")
	dialog.see("no serving instance left", "or select the option above")
	dialog.click("Drain even if")
	u.confirm("Drain host")
	u.within(".toast").see("The host 10.0.0.5 is drained in v2, but these v3 instances still get traffic")
	u.gone("Cannot drain")

	u.click("Undrain host")
	dialog.see("shop 10.0.0.5:80 4", "mail 10.0.0.5:25 2")
	u.picture("undrain-host")
	u.confirm("Undrain host")
	u.has("/v2/services/shop/a", `"weight":4`)
}

func undrainOnADrainedHost(t *testing.T, base string) {
	send(t, "PUT", base+"/v2/services/web/a?ttl=600", `{"address":"10.0.0.9:80","weight":5}`)
	send(t, "PUT", base+"/v2/drains/10.0.0.9", `{"force":true}`)
	enableAuthWithAlice(t, base, "/services/web/*")
	root := asUser(base, "root", rootSecret)
	send(t, "PUT", root+"/v2/auth/roles/app", `{"role":"app","grant":{"kv":{"write":["/services/web/*"]}}}`)
	u := openService(t, base, "web")
	u.signInAs("alice", aliceSecret)
	u.click("Undrain")
	u.within("dialog").see("The host 10.0.0.9 is drained", "gets back the weight 5")
	u.shot("undrain-on-drained-host")
	u.confirm("Undrain")
	u.within(".toast").see("the weight applies when that drain ends")
	if got := send(t, "DELETE", root+"/v2/drains/10.0.0.9", ""); !strings.Contains(got, `"weight":5`) {
		t.Errorf("the drain has ended with %s", got)
	}
}
