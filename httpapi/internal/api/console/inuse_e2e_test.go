//go:build e2e

package console_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// awkwardName needs escaping in a path, in a query and in HTML.
const awkwardName = markupName + " 50%2F?#&"

// inUse is a member, and a page that shows it.
type inUse struct {
	*page
	client *client.Client
}

// TestE2EInUse takes the locks with the real recipes, so that it fails if they and the page disagree about the keys.
func TestE2EInUse(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t)
	c, err := client.New(client.Config{Endpoints: []string{m.URL}})
	if err != nil {
		t.Fatal(err)
	}
	u := inUse{openPage(t, m.URL, "#/in-use"), c}
	u.see("No service is registered", "witanctl --endpoints "+m.URL+" register web")
	for _, tab := range [][2]string{
		{"Leases", "No v3 leases"}, {"Topics", "No topic"}, {"Queues", "No queue"}, {"Elections", "No election"}, {"Locks", "No locks found"},
	} {
		u.click(tab[0])
		u.see(tab[1])
	}
	u.shot("in-use-empty")

	u.services()
	u.locks()
	u.elections()
	u.queues()
	u.topics()
	u.leases()
}

func TestE2ELastServingInstance(t *testing.T) {
	t.Parallel()
	const warning = "This is the last serving instance of web"
	m := binaries.Start(t)
	send(t, "PUT", m.URL+"/v2/services/web/a?ttl=600", `{"address":"10.0.0.1:80","tags":["canary"]}`)
	send(t, "PUT", m.URL+"/v2/services/web/b?ttl=600", `{"address":"10.0.0.2:80"}`)
	p := openPage(t, m.URL, "#/in-use?list=services&name=web")
	p.row("10.0.0.2:80").click("Drain")
	p.within("dialog").gone(warning)
	p.submitDialog("Drain")
	p.row("10.0.0.2:80").see("Draining")
	p.fill("Filter by", "CANARY")
	p.see("1 instance")
	p.row("10.0.0.1:80").click("Drain")
	p.within("dialog").see(warning)
	p.shot("in-use-last-instance")
}

// picture is shot for a page that has no parts of its own to audit. It takes no time unless screenshots are wanted.
func (u inUse) picture(name string) {
	u.t.Helper()
	if os.Getenv("CONSOLE_SHOTS") != "" {
		u.shot(name)
	}
}

// setAll writes n keys with a TTL.
func (u inUse) setAll(n int, entry func(i int) (key, value string)) {
	u.t.Helper()
	var ops []params
	for i := range n {
		key, value := entry(i)
		ops = append(ops, params{"op": "set", "key": key, "value": value, "ttl": 600})
	}
	for some := range slices.Chunk(ops, 500) {
		send(u.t, "POST", u.base+"/v2/batch", quote(params{"ops": some}))
	}
}

// has fails the test unless the API answers a GET with the text.
func (u inUse) has(path, text string) {
	u.t.Helper()
	if answer := send(u.t, "GET", u.base+path, ""); !strings.Contains(answer, text) {
		u.t.Errorf("%s has no %s: %s", path, text, answer)
	}
}

// filter types a filter, and waits until the URL has it.
func (u inUse) filter(text string) {
	u.t.Helper()
	u.fill("Filter by", text)
	u.waitFor(`(new URLSearchParams(location.hash.split("?")[1]).get("q") ?? "") === ` + quote(text))
}

// contend returns when the key exists, so that the order is known. The channel gets the lease once it is held.
func (u inUse) contend(dir, value string, acquire func(context.Context) (*recipe.Lease, error)) <-chan *recipe.Lease {
	u.t.Helper()
	held := make(chan *recipe.Lease, 1)
	go func() {
		lease, _ := acquire(u.t.Context()) // those that still wait end with the test
		held <- lease
	}()
	binaries.Eventually(u.t, value+" has joined", func() bool {
		r, err := u.client.Get(u.t.Context(), dir, nil)
		return err == nil && slices.ContainsFunc(r.Node.Nodes, func(n *client.Node) bool { return n.Value == value })
	})
	return held
}

func (u inUse) services() {
	u.setAll(29*50, func(i int) (string, string) {
		return fmt.Sprintf("/services/shop-%02d/%d", i/50, i%50), fmt.Sprintf("10.1.%d.%d:80", i/50, i%50)
	})
	for key, value := range map[string]string{
		"api/10.0.0.5%253A8080": `{"address":"10.0.0.5:8080","weight":3,"tags":["eu-west","canary"],"meta":{"version":"2.4.1"}}`,
		"api/b":                 `{"address":"10.0.0.7:8080","weight":0}`, "api/c": "10.0.0.9:8080", "api/broken": "{",
	} {
		send(u.t, "PUT", u.base+"/v2/keys/services/"+key+"?ttl=600", "value="+url.QueryEscape(value))
	}
	send(u.t, "PUT", u.base+"/v3/keys/%2Fservices/api/a", `{"Op":0,"Addr":"10.0.0.8:9000","Metadata":{"zone":"eu"}}`)

	u.click("Services")
	u.see("30 services", "api 4 3 1", "shop-28 50 50 0", "/services/api/broken is ignored")
	u.picture("in-use-services")
	u.click("shop-00")
	u.waitFor(`[...document.querySelectorAll("tbody a")].map((a) => a.text).slice(8, 11).join() === "10.1.0.8:80,10.1.0.9:80,10.1.0.10:80"`)
	u.click("All services")
	u.filter("10.0.0.7")
	u.see("1 service")
	u.click("api")
	u.row("10.0.0.8:9000").see("Serving", "in v3", "zone=eu")
	u.row("10.0.0.5:8080").see("Serving 3", "canary", "version=2.4.1")
	u.row("10.0.0.7:8080").see("Draining 0")
	u.shot("in-use-service")
	if u.row("10.0.0.8:9000").offers("Drain") {
		u.t.Error("an instance of v3 is offered for a drain, which only v2 has")
	}
	u.filter("canary")
	u.see("1 instance")

	u.click("Drain")
	u.within("dialog").see("from 3 to 0")
	u.submitDialog("Drain")
	u.row("10.0.0.5:8080").see("Draining 0", "canary")
	u.has("/v2/services/api?tag=canary", `"weight":0`)
	u.click("Undrain")
	u.fill("Weight", "7")
	u.submitDialog("Undrain")
	u.row("10.0.0.5:8080").see("Serving 7")
	u.has("/v2/services/api?tag=canary", `"weight":7`)

	send(u.t, "PUT", u.base+"/v2/services/api/d/down", `{"address":"10.0.0.99:8080","reason":"check failed: HTTP status 503","output":"no database"}`)
	send(u.t, "PUT", u.base+"/v2/services/zoo/a/down", `{"address":"10.0.0.5:6379","reason":"check failed: connection refused"}`)
	u.click("Drain host")
	u.fill("Reason", "new kernel")
	u.submitDialog("Drain host")
	u.see("10.0.0.5 was drained less than a minute ago: new kernel")
	u.row("10.0.0.5:8080").see("Draining 0")
	u.filter("")
	u.row("10.0.0.99:8080").see("Down", "HTTP status 503")
	u.waitFor(`document.querySelector("tbody a").text === "10.0.0.99:8080"`)
	u.shot("in-use-service-down")
	u.click("Remove")
	u.submitDialog("Remove")
	u.gone("10.0.0.99:8080")
	u.click("All services")
	u.see("zoo 0 0 0 1")
	u.waitFor(`document.querySelector("tbody a").text === "zoo"`)
	u.picture("in-use-services-down")
	u.click("Undrain host")
	u.submitDialog("Undrain host")
	u.gone("was drained")
	u.has("/v2/services/api?tag=canary", `"weight":7`)
}

func (u inUse) locks() {
	const ttl = 10 * time.Minute
	u.setAll(300, func(i int) (string, string) { return fmt.Sprintf("/locks/tenant-%03d/holder", i), "worker" })
	var migration []<-chan *recipe.Lease
	for _, who := range []string{"deploy-2, pid 4711", "deploy-3, pid 815", "deploy-1, pid 92"} {
		migration = append(migration, u.contend("/locks/migration", who, recipe.Lock{Client: u.client, Dir: "/locks/migration", TTL: ttl, Value: who}.Acquire))
	}
	send(u.t, "PUT", u.base+"/v2/keys/locks/migration/note", "value=no+contender")
	for _, who := range []string{"gpu-c", "gpu-a", "gpu-b"} {
		u.contend("/locks/ci/render", who, recipe.Semaphore{Client: u.client, Dir: "/locks/ci/render", Limit: 2, TTL: ttl, Value: who}.Acquire)
	}
	send(u.t, "POST", u.base+"/v2/locks/"+url.PathEscape(awkwardName)+"?ttl=600", "\xff"+markupName)

	before := len(u.requested())
	u.click("Locks")
	u.see("302 locks", "migration 1 2", "tenant-047 1 0", "1 to 50")
	u.shot("in-use-locks")
	u.click("Next")
	u.see("302 locks", "tenant-048", "51 to 100")
	u.gone("tenant-047")
	u.click("Previous")
	u.see("tenant-047")
	u.filter("nothing")
	u.see("No lock matches the filter")
	u.filter("%2F?")
	u.see("1 lock")
	u.click(awkwardName)
	u.see(`\xff` + markupName + " Holder")
	u.eval("history.back()", nil)
	u.see("1 lock")
	if got := u.value("Filter by"); got != "%2F?" {
		u.t.Errorf("after Back the filter is %q", got)
	}

	u.open("#/in-use?list=locks&name=migration")
	u.see("pid 4711 Holder", "pid 815 Waiting 1", "pid 92 Waiting 2", "3 contenders")
	u.picture("in-use-lock")
	u.click("Break")
	u.within("dialog").see("deploy-2, pid 4711 loses the lock", "does not stop its process")
	u.shot("in-use-break")
	u.submitDialog("Break")
	u.see("pid 815 Holder", "pid 92 Waiting 1")
	if err := (<-migration[1]).Release(u.t.Context()); err != nil {
		u.t.Fatal(err)
	}
	u.see("pid 92 Holder") // by the next poll
	requests := u.requested()[before:]
	requests = requests[slices.IndexFunc(requests, func(r string) bool { return strings.Contains(r, "/v2/locks/migration") }):]
	for _, request := range requests {
		if strings.Contains(request, "/v2/locks?") || strings.Contains(request, "/v2/services") {
			u.t.Errorf("a list that is not shown was read: %s", request)
		}
	}

	u.click("All locks")
	u.fill("Name or directory", "ci/render")
	u.press("Enter")
	u.see("Holders 2 of 2", "gpu-c Holder", "gpu-a Holder", "gpu-b Waiting 1", "open the holder's key and delete it")
	u.picture("in-use-other-lock")
	u.open("#/in-use?api=v2&lock=/../locks/migration/") // a link cannot lead out of the keys
	u.see("pid 92 Holder", "1 contender")
	if !u.offers("Break") {
		u.t.Error("a lock that was found by its directory cannot be broken")
	}
	u.open("#/in-use?list=locks&name=..")
	u.see("This name cannot be shown here")
}

func (u inUse) elections() {
	for _, who := range []string{"10.0.0.6:7000", markupName} {
		u.contend("/elections/scheduler", who, func(ctx context.Context) (*recipe.Lease, error) {
			return recipe.Election{Client: u.client, Dir: "/elections/scheduler", TTL: 10 * time.Minute}.Campaign(ctx, who)
		})
	}
	send(u.t, "POST", u.base+"/v2/elections/billing?ttl=600", "10.0.0.2:7000")
	u.click("Elections")
	u.see("2 elections", "scheduler 10.0.0.6:7000 2")
	u.picture("in-use-elections")
	u.filter("sched")
	u.see("1 election")
	u.click("scheduler")
	u.see("10.0.0.6:7000 Leader", markupName+" Waiting 1")
	u.click("Remove")
	u.submitDialog("Remove")
	u.see(markupName+" Leader", "1 contender")
}

func (u inUse) queues() {
	u.setAll(10_001, func(i int) (string, string) { return fmt.Sprintf("/queues/thumbnails/jobs/%020d", i), "" })
	u.setAll(51, func(i int) (string, string) { return fmt.Sprintf("/queues/thumbnails/failed/f%02d", i), "photo" })
	mail := u.base + "/v2/queues/mail"
	for _, job := range []string{`{"to":"ada@example.com"}`, markupName} {
		send(u.t, "POST", mail+"/jobs", job)
		var claim struct{ ID string }
		if err := json.Unmarshal([]byte(send(u.t, "POST", mail+"/claims?maxTries=1", "")), &claim); err != nil {
			u.t.Fatal(err)
		}
		send(u.t, "DELETE", mail+"/claims/"+url.PathEscape(claim.ID)+"?fail="+url.QueryEscape("bounced "+markupName+strings.Repeat(" again", 30)+" for good"), "")
	}
	long := "M\xfcller\n" + strings.Repeat("lorem ipsum ", 20) + "regards"
	for _, request := range [][2]string{
		{"/jobs", "welcome"}, {"/jobs", "invoice"}, {"/jobs", long}, {"/jobs", ""}, {"/jobs?delay=1h", "reminder"}, {"/claims?ttl=600", ""},
	} {
		send(u.t, "POST", mail+request[0], request[1])
	}

	u.click("Queues")
	u.see("2 queues", "mail 3 1 1 2", "thumbnails 10,000+ 0 0 51")
	u.shot("in-use-queues")
	u.filter("thumb")
	u.see("1 queue")
	u.click("thumbnails")
	u.see("10,052 jobs", "00049")
	u.click("Next")
	u.see("00050", "51 to 100")
	u.click("Failed jobs")
	u.see("Ready 10,001", "51 failed jobs", "f49")
	u.click("Next")
	u.see("f50", "51 to 51")
	u.click("Delete")
	u.submitDialog("Delete")
	u.see("50 failed jobs", "f00") // the page that has become empty is left

	u.open("#/in-use?list=queues&name=mail")
	u.see("Ready 3 Claimed 1 Delayed 1 Failed 2", markupName)
	for value, state := range map[string]string{"welcome": "Claimed 1", "invoice": "Ready 0", "reminder": "Delayed 0", "ada@": "Failed"} {
		u.row(value).see(state)
	}
	u.row("reminder").see("Due at 2")
	u.shot("in-use-queue")
	u.row(`M\xfcller`).click("Show")
	u.within("dialog").see(`M\xfcller lorem`, "regards")
	u.picture("in-use-job")
	if _, content := u.download("Download"); string(content) != long {
		u.t.Errorf("downloaded %q", content)
	}
	u.click("Close")
	u.row("reminder").click("Delete")
	u.submitDialog("Delete")
	u.see("6 jobs")
	u.has("/v2/queues/mail", `"delayed":0`)

	u.click("Failed jobs")
	u.row("ada@").see("bounced " + markupName)
	u.row("ada@").click("Show")
	u.within("dialog").see("Reason for the failure", "again for good")
	u.picture("in-use-reason")
	u.click("Close")
	u.picture("in-use-failed")
	u.row("ada@").click("Retry")
	u.submitDialog("Retry")
	u.see("Ready 4", "1 failed job")
	u.has("/v2/keys/queues/mail/jobs", "ada@")

	u.expectStatus(404)
	u.click("Delete")
	send(u.t, "DELETE", u.base+"/v2/keys/queues/mail/failed?recursive=true", "")
	u.within("dialog").click("Delete")
	u.within("dialog [role=alert]").see("not found")
	u.click("Cancel")
	u.see("No failed jobs")
}

func (u inUse) topics() {
	for _, request := range [][2]string{
		{"PUT", "deploys/subscribers/audit"}, {"POST", "deploys/messages"}, {"POST", "deploys/messages"},
		{"PUT", "deploys/subscribers/chat"}, {"POST", "deploys/messages"}, {"POST", "alerts/messages"},
	} {
		send(u.t, request[0], u.base+"/v2/topics/"+request[1], map[string]string{"POST": markupName}[request[0]])
	}
	u.click("Topics")
	u.see("2 topics", "alerts 1 0 0", "deploys 3 2 3")
	u.picture("in-use-topics")
	u.filter("dep")
	u.see("1 topic")
	u.click("deploys")
	u.see("3 messages", markupName)
	u.picture("in-use-messages")
	u.click("Subscribers")
	u.see("Messages 3 Subscribers 2 Maximum lag 3", "audit 3", "chat 1")
	u.picture("in-use-topic")
	u.filter("ch")
	u.see("1 subscriber")

	for i := range 6 { // five fill a response
		send(u.t, "POST", u.base+"/v2/topics/scans/messages", fmt.Sprintf("scan-%d ", i)+strings.Repeat("x", 900<<10))
	}
	u.open("#/in-use?list=topics&name=scans")
	u.see("6 messages", "scan-4", "1 to 5")
	u.click("Next")
	u.see("scan-5", "6 to 6")
	u.click("Show")
	u.within("dialog").see("The first 64 KiB of 900 KiB", "scan-5")
	u.click("Close")
}

func (u inUse) leases() {
	const large = 0x7fffffffffffff01          // no number of JavaScript
	for i, id := range []int64{large, 0x11} { // the older key has the later name
		send(u.t, "POST", u.base+"/v3/lease/grant", fmt.Sprintf(`{"ID":"%d","TTL":600}`, id))
		if i == 0 {
			send(u.t, "POST", u.base+"/v3/lock/lock", fmt.Sprintf(`{"name":"bmlnaHRseQ==","lease":"%d"}`, id))
		} else {
			send(u.t, "PUT", fmt.Sprintf("%s/v3/keys/nightly/%x?lease=%d", u.base, id, id), "")
		}
	}
	u.click("Leases")
	u.see("2 leases", "0000000000000011 10m 0s 1 nightly/11")
	u.picture("in-use-leases")
	u.filter("7f")
	u.see("1 lease")
	u.click("7fffffffffffff01")
	u.see("Granted TTL 10m 0s", "1 key", "nightly/7fffffffffffff01")
	u.picture("in-use-lease")
	timer := u.within("[role=timer]")
	timer.gone(timer.text())
	u.click("Show the lock")
	u.see("7fffffffffffff01 Holder", "11 Waiting 1")
	u.open("#/in-use?list=leases&name=abc")
	u.see("The lease has expired")
}
