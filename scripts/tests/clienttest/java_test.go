//go:build e2e && linux

package clienttest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The checks are in drivers/ApiChecks.java.
func TestE2EJavaAPI(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	s := newSite(t, procs.Config{Members: 1})
	p := connect(t, java, s.last().Client)
	for _, name := range []string{
		"keys", "feeds", "leases", "jobs", "followers", "catalog", "versions", "exceptions", "parser", "builder", "engine", "pauses",
	} {
		p.do("check", args{"name": name, "endpoint": s.last().Client}).ok()
	}
}

func TestE2EJavaShortensDownReasons(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	p := connect(t, language(t, "java"), s.last().Client)
	for i, c := range []struct{ reason, want string }{
		{"\nno database\r\n\tat Pool.open\u0085", "no database at Pool.open"},
		{strings.Repeat("x", 257), strings.Repeat("x", 256)},
		{strings.Repeat("日", 86), strings.Repeat("日", 85)},
		{"\n", "failed"},
	} {
		name := fmt.Sprint("web", i)
		instance := p.do("register", args{"name": name, "address": "a:1"}).ok()
		p.do("mark_down", merged(instance.of(), args{"reason": c.reason})).ok()
		s.await(t, "/v2/services/"+name+"?down=true", `"reason":"`+c.want+`"`)
	}
	wantNoReports(t, p)
}

// A deregistration would end a drain, and hide that the instance is down.
func TestE2EJavaReportsRejectedDownReport(t *testing.T) {
	t.Parallel()
	var deleted atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			deleted.Store(true)
		}
		if strings.HasSuffix(r.URL.Path, "/down") {
			w.WriteHeader(http.StatusBadRequest)
		}
		_, _ = io.WriteString(w, `{"message":"not today"}`)
	}))
	t.Cleanup(server.Close)
	p := connect(t, language(t, "java"), server.URL)
	instance := p.do("register", args{"name": "web", "address": "a:1"}).ok()
	p.do("mark_down", merged(instance.of(), args{"reason": "no database"})).ok()
	if deleted.Load() {
		t.Fatal("the instance was deregistered")
	}
	wantText(t, p.reported("Witan"), "not today")
}

func TestE2EJavaInterruption(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	s := newSite(t, procs.Config{Members: 1})
	front := newProxy(t, s.last().Client)
	p := connect(t, java, front.URL)

	p.do("lock", args{"name": "l"}).ok()
	waiter := p.do("lock", args{"name": "l"})
	s.await(t, "/v2/locks/l", `"waiterCount":1`)
	p.do("interrupt", waiter.of()).ok()
	waiter.fails("WaitInterrupted")
	s.await(t, "/v2/locks/l", `"waiterCount":0`)

	caught, _ := front.delay("PUT", "/v2/keys/")
	write := p.do("set", args{"key": "/k", "value": "v"})
	await(t, caught)
	p.do("interrupt", write.of()).ok()
	write.fails("OutcomeUnknown")

	watch := p.do("watch", args{"key": "/quiet"}).want("started")
	p.do("release", watch.of()).ok()
	watch.fails("Closed")
}

// ExecutorService.shutdownNow interrupts a worker in its handler, or while it finishes a job.
func TestE2EJavaInterruptedWorker(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	s := newSite(t, procs.Config{Members: 1})
	front := newProxy(t, s.last().Client)
	p := connect(t, java, front.URL)
	p.do("push", args{"name": "q", "value": "job"}).ok()
	worker := p.do("work", args{"name": "q", "hold": true}).want("job 1")
	p.do("interrupt", worker.of()).ok()
	worker.fails("WaitInterrupted")

	finishing, deliver := front.delay("DELETE", "/claims/")
	worker = p.do("work", args{"name": "q", "hold": true, "ttl": 600}).want("job 2")
	p.do("proceed", worker.of()).ok()
	await(t, finishing)
	p.do("interrupt", worker.of()).ok()
	deliver()
	worker.fails("WaitInterrupted")
	wantText(t, s.request(t, "GET", "/v2/queues/q/jobs", ""), `"jobs":[]`)
	if reports := p.reportsUntilExit(); len(reports) > 0 {
		t.Errorf("the worker has reported %q", reports)
	}
}

// Each server error replaces the JDK's HTTP client. The old ones must end without help from the garbage collector.
func TestE2EJavaOutageLeavesNoThreads(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(server.Close)
	p := startProgram(t, java, "JAVA_TOOL_OPTIONS=-Xmn512m")
	p.do("open", args{"endpoints": []string{server.URL}}).ok()
	for range 20 {
		p.do("get", args{"key": "/k"}).fails("Unavailable")
	}
	poll.Until(t, "only one HTTP client is left", func() bool {
		names, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/comm", p.Cmd.Process.Pid))
		must(t, err)
		selectors := 0
		for _, file := range names {
			if name, _ := os.ReadFile(file); strings.HasPrefix(string(name), "HttpClient-") {
				selectors++
			}
		}
		return selectors == 1
	})
}

func TestE2EJavaFailingErrorCallback(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	s := newSite(t, procs.Config{Members: 1})
	p := startProgram(t, java)
	p.do("open", args{"endpoints": s.urls(), "failing": true}).ok()
	s.put(t, "/file", `{"a":1}`)
	settings := p.do("settings", args{"key": "/file", "file": true}).ok()
	s.put(t, "/file", "broken")
	p.reported("InvalidValue")
	s.put(t, "/file", `{"a":2}`)
	settings.want(args{"a": 2})
	wantText(t, p.Log(), "the error callback fails")
}

// The error callback blocks the thread that renews, so only the question itself can notice the loss.
func TestE2EJavaAskingReadsTheClock(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	s := newSite(t, procs.Config{Members: 1})
	front := newProxy(t, s.last().Client)
	p := startProgram(t, java)
	p.do("open", args{"endpoints": []string{front.URL}, "blocking": true}).ok()
	holder := p.do("lock", args{"name": "l", "ttl": 3}).ok()
	front.lose(t, "PUT", "/locks/")
	s.await(t, "/v2/locks/l", `"holderCount":0`)
	p.do("lost", holder.of()).want(true)
}

// The JDK's own timeout ends with the headers. This also tests a caller's SSLContext.
func TestE2EJavaStalledBody(t *testing.T) {
	t.Parallel()
	java := language(t, "java")
	var closed atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "{")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
		closed.Store(true)
	}))
	t.Cleanup(server.Close)
	p := startProgram(t, java)
	p.do("open", args{"endpoints": []string{server.URL}, "trusted_by_context": caFileOf(t, server), "timeout": 2}).ok()
	poll.Until(t, "a request has stalled, and its connection is closed", func() bool {
		p.do("get", args{"key": "/k"}).fails("Unavailable") // on a busy machine, the first handshake may time out
		return closed.Load()
	})
}
