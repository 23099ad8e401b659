//go:build e2e && linux

package clienttest

import (
	"maps"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// Each option is tested by its effect, so that a library can neither drop it nor send it in another unit.
// calls_test.go has the options of settings, watches and subscriptions, and security_test.go those of security.
func TestE2EOptions(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		testReadOptions(t, p, front)
		testConditions(t, s, p)
		testWriteOptions(t, s, p)
		testLeaseOptions(t, s, p)
		testQueueOptions(t, s, p)
		testWaitTimeouts(t, p)
		testRequestTimeouts(t, l)
	})
}

var ttlField = regexp.MustCompile(`"ttl":(\d+)`)

// wantTTL checks the first TTL in the response to a GET. Some of it may have passed.
func (s *site) wantTTL(t *testing.T, target string, seconds int) {
	t.Helper()
	body := s.request(t, "GET", target, "")
	match := ttlField.FindStringSubmatch(body)
	if match == nil {
		t.Fatalf("%s has no TTL: %s", target, body)
	}
	if ttl, _ := strconv.Atoi(match[1]); ttl > seconds+1 || ttl < seconds*3/4 {
		t.Fatalf("want a TTL of %d s at %s: %s", seconds, target, body)
	}
}

// The key of a delayed job begins with the time at which it is due, in milliseconds.
var dueTime = regexp.MustCompile(`/delayed/(\d+)_`)

func (s *site) wantDelay(t *testing.T, queue string, delay time.Duration) {
	t.Helper()
	body := s.request(t, "GET", "/v2/keys/queues/"+queue+"/delayed?quorum=true", "")
	match := dueTime.FindStringSubmatch(body)
	if match == nil {
		t.Fatalf("%s has no delayed job: %s", queue, body)
	}
	due, _ := strconv.ParseInt(match[1], 10, 64)
	if left := time.Until(time.UnixMilli(due)); left > delay+time.Second || left < delay*3/4 {
		t.Fatalf("the job in %s is due in %s, want %s", queue, left, delay)
	}
}

func merged(a, b args) args {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return both
}

func testReadOptions(t *testing.T, p *program, front *proxy) {
	dir := "/read-" + p.name
	p.do("set", args{"key": dir + "/sub/k", "value": "v"}).ok()
	for op, key := range map[string]string{"get": dir + "/sub/k", "list": dir} {
		for _, options := range []args{{}, {"quorum": true}, {"quorum": false}} {
			queries := make(chan url.Values, 1)
			front.catch("GET", key, func(resp *http.Response) bool {
				queries <- resp.Request.URL.Query()
				return true
			})
			p.do(op, merged(options, args{"key": key})).ok()
			query, stale := await(t, queries), options["quorum"] == false
			if (query.Get("quorum") == "true") == stale || (query.Get("maxStale") == "0") != stale {
				t.Errorf("%s with %v has sent %v", op, options, query)
			}
		}
	}
	p.do("list", args{"key": dir, "recursive": true, "quorum": false}).want([]string{dir + "/sub/", dir + "/sub/k=v"})
}

// Each condition rejects each kind of write if it is not met, and lets it pass if it is.
func testConditions(t *testing.T, s *site, p *program) {
	key := "/conditions/" + p.name
	const value = "é &=+%"
	for _, write := range []struct {
		op      string
		isBatch bool
	}{{"set", false}, {"delete", false}, {"set", true}, {"delete", true}, {"check", true}} {
		send := func(conditions args) call {
			op := merged(conditions, args{"key": key})
			if write.op == "set" {
				op["value"] = "new"
			}
			if !write.isBatch {
				return p.do(write.op, op)
			}
			other := args{"op": "set", "key": key + "-other", "value": ""}
			return p.do("batch", args{"ops": []args{batchOperation(p, write.op, op), other}})
		}
		reset := func() (index int) {
			p.do("set", args{"key": key, "value": value}).result(&index)
			return index
		}
		index := reset()
		send(args{"prev_value": "other"}).fails("Conflict")
		send(args{"prev_index": index + 1}).fails("Conflict")
		send(args{"prev_value": "other", "prev_index": index}).fails("Conflict")
		send(args{"prev_value": value, "prev_index": index + 1}).fails("Conflict")
		send(args{"prev_index": index}).ok()
		reset()
		send(args{"prev_value": value}).ok()
		if write.op == "delete" {
			p.do("get", args{"key": key}).fails("NotFound")
			continue
		}
		send(args{"prev_exist": false}).fails("Conflict")
		send(args{"prev_exist": true}).ok()
		s.request(t, "DELETE", "/v2/keys"+key, "")
		send(args{"prev_exist": true}).fails("NotFound")
		send(args{"prev_exist": false}).ok()
	}
}

// batchOperation names a conditional write as the API does. Java's Op chooses that name by itself.
func batchOperation(p *program, write string, fields args) args {
	op := merged(fields, args{"op": write})
	switch {
	case p.name == "java" || write == "check":
	case write == "delete":
		op["op"] = "compareAndDelete"
	case fields["prev_exist"] == nil:
		op["op"] = "compareAndSwap"
	default:
		op["op"] = map[any]string{true: "update", false: "create"}[fields["prev_exist"]]
		delete(op, "prev_exist")
	}
	return op
}

func testWriteOptions(t *testing.T, s *site, p *program) {
	dir := "/write-" + p.name
	key := dir + "/k"
	target := "/v2/keys" + key + "?quorum=true"
	batch := func(op args) call { return p.do("batch", args{"ops": []args{op}}) }

	p.do("set", args{"key": key, "value": "v", "ttl": 600}).ok()
	s.wantTTL(t, target, 600)
	p.do("set", args{"key": key, "value": "v", "ttl": 6000, "prev_value": "v"}).ok()
	s.wantTTL(t, target, 6000)
	batch(args{"op": "set", "key": key, "value": "v", "ttl": 600}).ok()
	s.wantTTL(t, target, 600)
	if p.name != "java" { // its Op has neither
		batch(args{"op": "update", "key": key, "refresh": true, "ttl": 6000}).ok()
		s.wantTTL(t, target, 6000)
		p.do("get", args{"key": key}).want("v")
		batch(args{"op": "set", "key": dir + "/empty", "dir": true}).ok()
		p.do("list", args{"key": dir + "/empty"}).want([]string{})
	}

	p.do("delete", args{"key": dir}).fails("Witan")
	p.do("delete", args{"key": dir, "recursive": true}).ok()
	p.do("get", args{"key": key}).fails("NotFound")
	s.put(t, key, "v")
	batch(args{"op": "delete", "key": dir}).fails("Witan")
	batch(args{"op": "delete", "key": dir, "recursive": true}).ok()
	p.do("get", args{"key": key}).fails("NotFound")
}

func testLeaseOptions(t *testing.T, s *site, p *program) {
	p.do("lock", args{"name": p.name, "ttl": 600, "value": "höst"}).ok()
	s.wantTTL(t, "/v2/locks/"+p.name, 600)
	wantText(t, s.request(t, "GET", "/v2/locks/"+p.name, ""), `"value":"höst"`)

	p.do("campaign", args{"name": p.name, "ttl": 600, "value": "me"}).ok()
	s.wantTTL(t, "/v2/keys/elections/"+p.name+"?recursive=true&quorum=true", 600)

	p.do("register", args{"name": p.name, "address": "a:1", "ttl": 600, "weight": 7, "tags": []string{"x", "y"}, "meta": args{"zone": "é"}}).ok()
	s.wantTTL(t, "/v2/keys/services/"+p.name+"?recursive=true&quorum=true", 600)
	for _, field := range []string{`"weight":7`, `"tags":["x","y"]`, `"meta":{"zone":"é"}`} {
		wantText(t, s.request(t, "GET", "/v2/services/"+p.name+"?quorum=true", ""), field)
	}
	p.do("pick", args{"name": p.name, "count": 1, "tags": []string{"y", "x"}}).want(args{"a:1": 1})
	p.do("pick", args{"name": p.name, "count": 1, "tags": []string{"x", "z"}}).fails("NotFound")
}

func testQueueOptions(t *testing.T, s *site, p *program) {
	claims := func(queue string) string { return "/v2/keys/queues/" + queue + "/claims?quorum=true" }
	push := func(use string, options args) (queue string) {
		queue = p.name + "-" + use
		p.do("push", merged(options, args{"name": queue, "value": "bad"})).ok()
		return queue
	}

	s.wantDelay(t, push("delayed", args{"delay": 600}), 600*time.Second)

	queue := push("retried", args{})
	job := p.do("claim", args{"name": queue, "ttl": 600}).ok()
	s.wantTTL(t, claims(queue), 600)
	p.do("retry", args{"of": job.ID, "delay": 6000}).ok()
	s.wantDelay(t, queue, 6000*time.Second)

	queue = push("spent", args{})
	job = p.do("claim", args{"name": queue, "max_tries": 1}).ok()
	p.do("retry", args{"of": job.ID, "delay": 0}).ok()
	s.await(t, "/v2/queues/"+queue+"/failed", `"value":"bad"`)

	queue = push("worked", args{})
	worker := p.do("work", args{"name": queue, "ttl": 600, "max_tries": 1, "hold": true}).want("bad 1")
	s.wantTTL(t, claims(queue), 600)
	p.do("proceed", worker.of()).ok()
	s.await(t, "/v2/queues/"+queue+"/failed", `"value":"bad"`)

	var id string
	p.do("publish", args{"name": p.name, "value": "v", "keep": 600}).result(&id)
	s.wantTTL(t, "/v2/keys/topics/"+p.name+"/"+id+"?quorum=true", 600)
}

// The lock and the leadership are taken by now. A slow machine can only lengthen a wait, so its lower limit is safe.
func testWaitTimeouts(t *testing.T, p *program) {
	const timeout = 500 * time.Millisecond
	start := time.Now()
	var waits []call
	for _, op := range []string{"lock", "campaign", "barrier", "claim", "work", "watch", "subscribe", "observe"} {
		waits = append(waits, p.do(op, args{"name": p.name, "key": "/quiet", "value": "v", "count": 2, "timeout": timeout.Seconds()}))
	}
	for _, wait := range waits {
		line, err := wait.Next(poll.Limit)
		for line.Item {
			line, err = wait.Next(poll.Limit)
		}
		must(t, err)
		if waited := line.At.Sub(start); line.Error != "WaitTimeout" || waited < timeout*9/10 {
			t.Errorf("%s: got %s %s after %s", wait.what, line.Error, line.Message, waited)
		}
	}
}

// A call with a short timeout gives up while an earlier one with the default still waits.
func testRequestTimeouts(t *testing.T, l drivers.Language) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // it accepts nothing
	must(t, err)
	defer silent.Close()
	patient := connect(t, l, silent.Addr().String())
	hasty := startProgram(t, l)
	hasty.do("open", args{"endpoints": []string{silent.Addr().String()}, "timeout": 0.3}).ok()

	read := patient.do("get", args{"key": "/k"})
	hasty.do("get", args{"key": "/k"}).fails("Unavailable")
	read.pending()
	for _, op := range []string{"push", "publish"} {
		write := patient.do(op, args{"name": "n", "value": "v"})
		line, err := patient.do(op, args{"name": "n", "value": "v", "timeout": 0.3}).Next(poll.Limit)
		must(t, err)
		if !strings.Contains(line.Message, silent.Addr().String()) {
			t.Errorf("%s has ended with %+v", op, line)
		}
		write.pending()
	}
}
