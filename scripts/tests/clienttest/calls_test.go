//go:build e2e && linux

package clienttest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// binary is 0xff, 0x00 and a newline in base64.
const binary = "/wAK"

func TestE2ECalls(t *testing.T) {
	t.Parallel()
	testCalls(t, newSite(t, procs.Config{}))
}

func TestE2ECallsWithFourGroups(t *testing.T) {
	t.Parallel()
	testCalls(t, newSite(t, procs.Config{Groups: 4}))
}

func testCalls(t *testing.T, s *site) {
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.Members[0].Client)
		testAllCalls(t, s, connect(t, l, front.URL), front)
	})
}

// The drivers of the last release run these too, so they must use no later command.
func testAllCalls(t *testing.T, s *site, p *program, front *proxy) {
	testNames(t, p, front)
	testKeys(t, s, p)
	testSettings(t, s, p)
	testSettingsFile(t, s, p)
	testServices(t, s, p)
	testLocks(t, s, p)
	testQueues(t, s, p)
	testTopics(t, s, p)
	testClose(t, s, p)
}

func testKeys(t *testing.T, s *site, p *program) {
	dir := "/" + p.name
	odd := dir + "/a b+%2F?#&=é"
	watch := p.do("watch", args{"key": dir}).want("started")
	var index int
	p.do("set", args{"key": odd, "value": "ü &=+%\r\n"}).result(&index)
	p.do("get", args{"key": odd}).want("ü &=+%\r\n")
	watch.want("set " + odd + "=ü &=+%\r\n")
	wantText(t, p.do("set", args{"key": odd, "value": "x", "prev_exist": false}).fails("Conflict"), "Key already exists")
	p.do("set", args{"key": odd, "value": "x", "prev_index": index - 1}).fails("Conflict")
	p.do("set", args{"key": odd, "value": "x", "prev_index": 0}).fails("Other") // the server would take it as no condition
	p.do("set", args{"key": odd, "value": "x", "prev_value": "other"}).fails("Conflict")
	p.do("set", args{"key": odd, "value": "", "prev_value": "ü &=+%\r\n"}).ok()
	p.do("get", args{"key": odd}).want("")
	p.do("delete", args{"key": odd, "prev_index": index}).fails("Conflict")
	p.do("delete", args{"key": odd}).ok()
	watch.want("compareAndSwap "+odd+"=", "delete "+odd+"=")
	wantText(t, p.do("get", args{"key": odd}).fails("NotFound"), odd)

	ops := []args{{"op": "set", "key": dir + "/d/1", "value": "é"}, {"op": "create", "key": dir + "/d/sub/2", "value": "2", "ttl": 600}}
	p.do("batch", args{"ops": ops}).want([]string{dir + "/d/1=é", dir + "/d/sub/2=2"})
	p.do("batch", args{"ops": ops}).fails("Conflict")
	p.do("list", args{"key": dir + "/d"}).want([]string{dir + "/d/1=é", dir + "/d/sub/"})
	p.do("list", args{"key": dir + "/d/", "recursive": true}).want([]string{dir + "/d/1=é", dir + "/d/sub/", dir + "/d/sub/2=2"})
	wantText(t, p.do("list", args{"key": dir + "/d/1"}).fails("Witan"), "not a directory")
	p.do("watch", args{"key": dir + "/d/1", "after": index}).want("started", "set "+dir+"/d/1=é")
	p.do("watch", args{"key": dir + "/d", "after_list": true, "timeout": 0.2}).want("started").fails("WaitTimeout")
	p.do("delete", args{"key": dir + "/d", "recursive": true}).ok()

	key := "/binary/" + p.name
	p.do("set", args{"key": key, "data": binary, "ttl": 600}).ok()
	p.do("get", args{"key": key, "bytes": true}).want(binary)
	wantText(t, p.do("get", args{"key": key}).fails("InvalidValue"), key)
	wantText(t, s.request(t, "GET", "/v2/keys"+key+"?quorum=true", ""), `"ttl"`)
	p.do("set", args{"key": key, "value": "\ufeffmark"}).ok()
	p.do("get", args{"key": key}).want("\ufeffmark")
	large := strings.Repeat("é", 300<<10)
	p.do("set", args{"key": key, "value": large}).ok()
	p.do("get", args{"key": key}).want(large)
}

func testNames(t *testing.T, p *program, front *proxy) {
	for _, key := range []string{"/users/eve/..", "/users/.", "/users/", "/users//eve", "/", "", "users"} {
		p.do("delete", args{"key": key, "recursive": true}).fails("InvalidName")
		p.do("set", args{"key": key, "value": "v"}).fails("InvalidName")
		p.do("batch", args{"ops": []args{{"op": "delete", "key": key, "recursive": true}}}).fails("InvalidName")
	}
	for _, op := range []string{"get", "list", "watch", "settings"} {
		p.do(op, args{"key": "/a/../b"}).fails("InvalidName")
	}
	for _, op := range []string{"lock", "campaign", "barrier", "push", "claim", "publish", "subscribe", "register", "pick"} {
		for _, name := range []string{"..", "a/b", ""} {
			p.do(op, args{"name": name, "value": "v", "address": "a:1", "count": 1}).fails("InvalidName")
		}
	}
	if sent := front.requests.Load(); sent != 0 {
		t.Errorf("%d requests were sent", sent)
	}
}

func testSettings(t *testing.T, s *site, p *program) {
	dir := "/settings-" + p.name
	cache := filepath.Join(t.TempDir(), "cache")
	settings := p.do("settings", args{"key": dir, "cache": cache, "failing": true}).want(args{})
	get := func(kind, name string, fallback any) call {
		return p.do("setting", args{"of": settings.ID, "type": kind, "name": name, "default": fallback})
	}
	get("bool", "open", true).want(true)
	wantText(t, get("bool", "open", nil).fails("NotFound"), "open")

	s.request(t, "PUT", "/v2/settings"+dir, `{"open":false,"db":{"port":5432,"secret":"hunter2"},"share":0.5}`)
	settings.want(args{"open": "false", "db/port": "5432", "db/secret": "hunter2", "share": "0.5"})
	wantText(t, p.reported("Other"), "the callback fails")
	get("bool", "open", true).want(false)
	get("int", "db/port", nil).want(5432)
	get("float", "share", nil).want(0.5)
	get("str", "db/port", nil).want("5432")
	get("int", "/db/port", 1).fails("InvalidName")
	get("int", "share", 1).fails("InvalidValue")
	if message := get("bool", "db/secret", false).fails("InvalidValue"); !strings.Contains(message, "db/secret") || strings.Contains(message, "hunter2") {
		t.Errorf("the error must name the key, and not its value: %s", message)
	}
	first, err := os.Stat(cache)
	must(t, err)

	s.request(t, "DELETE", "/v2/keys"+dir+"/db?recursive=true", "")
	settings.want(args{"open": "false", "share": "0.5"})
	second, err := os.Stat(cache)
	must(t, err)
	if second.Mode().Perm() != 0o600 || os.SameFile(first, second) {
		t.Errorf("the cache has the mode %v, and was rewritten in place: %v", second.Mode(), os.SameFile(first, second))
	}

	s.request(t, "DELETE", "/v2/keys"+dir+"?recursive=true", "")
	wantText(t, p.reported("NotFound"), dir)
	get("bool", "open", true).want(false)
}

func testSettingsFile(t *testing.T, s *site, p *program) {
	key := "/files/" + p.name + ".json"
	p.do("settings", args{"key": key, "file": true}).fails("NotFound")
	s.put(t, key, "\ufeff{\"open\":false,\r\n\"text\":\"false\",\"db\":{\"ports\":[1,2]},\"/api/\":1.5,\"none\":null}")
	settings := p.do("settings", args{"key": key, "file": true}).ok()
	get := func(kind, name string, fallback any) call {
		return p.do("setting", args{"of": settings.ID, "type": kind, "name": name, "default": fallback})
	}
	get("bool", "open", true).want(false)
	get("int", "db/ports/1", nil).want(2)
	get("float", "db/ports/1", nil).want(2)
	get("float", "/api/", nil).want(1.5)
	get("str", "none", "default").want("default")
	get("str", "constructor", "default").want("default")
	for name, kind := range map[string]string{"text": "bool", "open": "int", "/api/": "int", "db": "str"} {
		wantText(t, get(kind, name, nil).fails("InvalidValue"), name)
	}
	for _, broken := range []string{`{"open":tru`, `[1]`, `{"open":NaN}`, `{open:true}`, `{"open":true} {}`, "", "{\"open\":\"\xff\"}"} {
		s.put(t, key, broken)
		wantText(t, p.reported("InvalidValue"), key)
		get("bool", "open", true).want(false)
	}
	s.put(t, key, "\xff\xfe{\x00\"\x00a\x00\"\x00:\x001\x00}\x00") // UTF-16, as PowerShell saves it
	settings.want(args{"a": 1})
}

func testServices(t *testing.T, s *site, p *program) {
	name := "web-" + p.name
	p.do("pick", args{"name": name, "count": 1}).fails("NotFound")
	light := p.do("register", args{"name": name, "address": "10.0.0.1:80", "ttl": 2, "tags": []string{"canary"}}).ok()
	p.awaitPick(name, "10.0.0.1:80")
	p.do("register", args{"name": name, "address": "10.0.0.2:80", "weight": 9}).ok()
	poll.Until(t, "the picks follow the weights", func() bool {
		var counts map[string]int
		p.do("pick", args{"name": name, "count": 2000}).result(&counts)
		return counts["10.0.0.1:80"] > 100 && counts["10.0.0.1:80"] < 300
	})
	p.do("pick", args{"name": name, "count": 20, "tags": []string{"canary"}}).want(args{"10.0.0.1:80": 20})

	// A drained instance stays listed and drained while it is renewed.
	s.request(t, "PATCH", "/v2/services/"+name+"/10.0.0.1:80", `{"weight":0}`)
	s.outlast(t, 2)
	s.await(t, "/v2/services/"+name+"/10.0.0.1:80", `"address"`)
	p.awaitPick(name, "10.0.0.2:80")
	p.do("deregister", light.of()).ok()
	wantText(t, s.request(t, "GET", "/v2/services/"+name+"/10.0.0.1:80", ""), `"errorCode":100`)
}

func testLocks(t *testing.T, s *site, p *program) {
	name := args{"name": p.name}
	var first, second int
	holder := p.do("lock", name).result(&first)
	p.do("lock", args{"name": p.name, "timeout": 0}).fails("WaitTimeout")
	p.do("lock", args{"name": p.name, "timeout": 0.2}).fails("WaitTimeout")
	waiter := p.do("lock", args{"name": p.name, "ttl": 8})
	s.await(t, "/v2/locks/"+p.name, `"waiterCount":1`)
	p.do("lost", holder.of()).want(false)
	p.do("batch", args{"lease": holder.ID, "ops": []args{{"op": "set", "key": "/locks/_fenced", "value": "1"}}}).ok()
	p.do("release", holder.of()).ok()
	p.do("release", holder.of()).ok()
	p.do("lost", holder.of()).want(true)
	if waiter.result(&second); second <= first {
		t.Errorf("the token %d follows %d", second, first)
	}
	s.request(t, "DELETE", "/v2/keys/locks/"+p.name+"?recursive=true", "")
	p.do("await_lost", waiter.of()).want(true)
	p.do("release", waiter.of()).fails("LeaseLost")

	p.do("leader", name).want(nil)
	leaders := p.do("observe", name).want("started", nil)
	leader := p.do("campaign", args{"name": p.name, "value": "ttl=1"}).ok()
	leaders.want("ttl=1")
	p.do("leader", name).want("ttl=1")
	p.do("release", leader.of()).ok()
	leaders.want(nil)
	p.do("observe", args{"name": p.name, "timeout": 0.2}).want("started", nil).fails("WaitTimeout")

	wantText(t, p.do("barrier", args{"name": p.name, "count": 2, "timeout": 0.2}).fails("WaitTimeout"), "1 of 2")
	early := p.do("barrier", args{"name": p.name, "count": 2})
	p.do("barrier", args{"name": p.name, "count": 2}).ok()
	early.ok()
}

func testQueues(t *testing.T, s *site, p *program) {
	queue := "/v2/queues/" + p.name
	p.do("claim", args{"name": p.name, "timeout": 0.2}).fails("WaitTimeout")
	p.do("push", args{"name": p.name, "data": binary}).ok()
	job := p.do("claim", args{"name": p.name, "bytes": true}).want(binary)
	p.do("release", job.of()).ok()
	job = p.do("claim", args{"name": p.name, "bytes": true}).want(binary)
	p.do("fail", args{"of": job.ID, "reason": "unreadable"}).ok()
	s.await(t, queue+"/failed", "unreadable")

	worker := p.do("work", args{"name": p.name, "max_tries": 2})
	p.do("push", args{"name": p.name, "value": "bad"}).ok()
	worker.want("bad 1")
	wantText(t, p.reported("Other"), "the handler fails")
	worker.want("bad 2")
	s.await(t, queue+"/failed", `"value":"bad"`)
	wantText(t, s.request(t, "GET", "/v2/events?since=1&limit=10000&prefix=/queues/"+p.name, ""), "/delayed/")
	p.do("push", args{"name": p.name, "value": "good"}).ok()
	worker.want("good 1")
	poll.Until(t, "the job is finished", func() bool { return !strings.Contains(s.request(t, "GET", queue+"/jobs", ""), "good") })
}

func testTopics(t *testing.T, s *site, p *program) {
	p.do("publish", args{"name": p.name, "value": "before"}).ok()
	anonymous := p.do("subscribe", args{"name": p.name, "bytes": true}).want("started")
	p.do("publish", args{"name": p.name, "data": binary}).ok()
	anonymous.want(binary)

	named := args{"name": p.name, "subscriber": "billing", "timeout": 0.2}
	p.do("subscribe", named).want("started").fails("WaitTimeout")
	var expired string
	p.do("publish", args{"name": p.name, "value": "1"}).ok()
	p.do("publish", args{"name": p.name, "value": "2"}).result(&expired)
	p.do("publish", args{"name": p.name, "value": "3"}).ok()
	s.request(t, "DELETE", fmt.Sprint("/v2/keys/topics/", p.name, "/", expired), "")
	p.do("subscribe", named).want("started", "1", "3").fails("WaitTimeout")
	p.reported("HistoryCleared")
	p.do("subscribe", named).want("started").fails("WaitTimeout")
}

// It runs last, when the program has followers, watches and a worker.
func testClose(t *testing.T, s *site, p *program) {
	name := "closing-" + p.name
	holder := p.do("lock", args{"name": name, "ttl": 600}).ok()
	// Another client holds this one. A lock that is granted just as its waiter leaves stays held until its TTL.
	taken := name + "-taken"
	s.request(t, "POST", "/v2/locks/"+taken+"?ttl=600", "")
	waiter := p.do("lock", args{"name": taken, "ttl": 600})
	s.await(t, "/v2/locks/"+taken, `"waiterCount":1`)
	p.do("register", args{"name": name, "address": "http://a:1/x", "ttl": 600}).ok()
	p.do("push", args{"name": name, "value": "job"}).ok()
	p.do("claim", args{"name": name, "ttl": 600}).want("job")
	worker := p.do("work", args{"name": name + "-idle"})
	watch := p.do("watch", args{"key": "/" + name}).want("started")
	if p.name == "python" {
		settings := p.do("settings", args{"key": "/" + name}).ok()
		p.do("fork", args{"lease": holder.ID, "settings": settings.ID}).want(0)
		wantText(t, s.request(t, "GET", "/v2/locks/"+name, ""), `"holderCount":1`)
		wantText(t, s.request(t, "GET", "/v2/locks/"+taken, ""), `"waiterCount":1`)
	}

	p.do("close", nil).want(0)
	waiter.fails("Closed")
	watch.fails("Closed")
	worker.want(nil)
	p.do("lost", holder.of()).want(true)
	p.do("get", args{"key": "/k"}).fails("Closed")
	s.await(t, "/v2/locks/"+name, `"holderCount":0`)
	s.await(t, "/v2/locks/"+taken, `"waiterCount":0`)
	s.await(t, "/v2/services/"+name+"?quorum=true", `"instances":[]`)
	s.await(t, "/v2/queues/"+name+"/jobs", `"state":"ready"`)
	must(t, p.EndInput())
	poll.Until(t, "the program exits", p.Exited)
}
