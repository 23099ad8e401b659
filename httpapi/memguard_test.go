package httpapi_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// withHeap returns a Config in which clients have so many bytes, by the limiter's estimates.
func withHeap(bytes int) httpapi.Config {
	return httpapi.Config{Admission: admission.Limits{Memory: admission.NewMemoryGuard(bytes, func() admission.MemorySample { return admission.MemorySample{} }, zerolog.Nop())}}
}

func TestWaitersAreRejectedWithoutMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const heap, cause = 16 << 20, "no memory for more waiting clients"
		config := withHeap(heap)
		address := apitest.Serve(t, apitest.V3Node(t), config)
		settings := apitest.SettingsPoll(t, address, "")
		waiting := apitest.BeginPoll(t, address, settings)
		established := apitest.DialGRPC(t, address)
		stream := established.WatchKey(t.Context())

		config.Admission.Memory.Add(heap - heap/16)
		for _, line := range []string{"GET " + settings, "GET /v2/keys/k?wait=true", "GET /v3/keys/k?wait=true", "POST /v2/locks/l?wait=true"} {
			c := apitest.OpenConn(t, address)
			fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: witan\r\n\r\n", line)
			resp, err := http.ReadResponse(c.Reader, nil)
			if err != nil || resp.StatusCode != http.StatusServiceUnavailable || !resp.Close || resp.Header.Get("Retry-After") == "" {
				t.Fatalf("%s: got %+v, %v", line, resp, err)
			}
		}
		apitest.BeginPoll(t, address, "/v2/keys/k?wait=true&stream=true&maxStale=10s", "Accept: text/event-stream")(200, cause)
		late := apitest.DialGRPC(t, address)
		if err := late.GetKey(); err != nil {
			t.Fatalf("a call that does not wait: %v", err)
		}
		rejected, err := pb.NewWatchClient(late).Watch(t.Context())
		if err == nil {
			_, err = rejected.Recv()
		}
		if !strings.Contains(fmt.Sprint(err), cause) {
			t.Fatalf("a new watch stream: %v", err)
		}

		renewals, err := pb.NewLeaseClient(apitest.DialGRPC(t, address)).LeaseKeepAlive(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		_ = renewals.Send(&pb.LeaseKeepAliveRequest{ID: 1}) // Recv reports a failure
		if _, err := renewals.Recv(); err != nil {
			t.Fatalf("a keep-alive: %v", err)
		}
		expectClose := func(want bool) {
			t.Helper()
			if resp, err := apitest.OpenConn(t, address).Do("GET", "/version", "", nil); err != nil || resp.Close != want {
				t.Errorf("got %+v (%v), want Close to be %v", resp, err, want)
			}
		}
		expectClose(false)

		config.Admission.Memory.Add(heap/16 + heap/32)
		expectClose(true)
		if apitest.DialGRPC(t, address).GetKey() == nil {
			t.Error("a gRPC connection was accepted beyond the reserve")
		}
		apitest.Expect(t, address, "GET /health", "", 200, "true")
		apitest.Expect(t, address, "PUT /v2/keys/app/k?value=new", "", 201, "")
		waiting(200, "new")
		if err := established.PutKey(1); err != nil {
			t.Fatal(err)
		}
		if resp, err := stream.Recv(); len(resp.GetEvents()) != 1 {
			t.Fatalf("an open watch got %v, %v", resp, err)
		}
	})
}

func TestClientsReturnTheirMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), withHeap(160<<10))
		settings := apitest.SettingsPoll(t, address, "")
		for range 30 {
			c := apitest.DialGRPC(t, address)
			c.WatchKey(t.Context())
			_ = c.Close()
			apitest.BeginPoll(t, address, settings+"&timeout=100ms", "Connection: close")(200, "")
			apitest.BeginPoll(t, address, settings+"&timeout=100ms")(200, "")
		}
	})
}

// The heap is too small for these requests to wait in their handlers.
func TestSettingsWaitersAreParked(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		address := apitest.Serve(t, m, withHeap(4<<20))
		target := apitest.SettingsPoll(t, address, "")
		for range 300 { // more than are resumed at a time; they never read
			apitest.BeginPoll(t, address, target)
		}
		const last = "GET /version HTTP/1.1\r\nHost: witan\r\nConnection: close\r\n\r\n"
		responses := map[*apitest.RawConn]int{}
		for _, parts := range [][]string{
			{"HTTP/1.0\r\n\r\n"},
			{"HTTP/1.1\r\nHost: witan\r\nConnection: close\r\n\r\n"},
			{"HTTP/1.1\r\nHost: witan\r\n\r\n" + last},
			{"HTTP/1.1\r\nHost: witan\r\n\r\n", last},
		} {
			c := apitest.OpenConn(t, address)
			parts[0] = "GET " + target + " " + parts[0]
			for _, part := range parts {
				fmt.Fprint(c, part)
				responses[c] += strings.Count(part, "GET ")
				time.Sleep(10 * time.Millisecond)
			}
		}
		value := strings.Repeat("x", 100<<10)
		set(m, "/app/k", value)
		for c, want := range responses {
			all, err := io.ReadAll(c.Reader)
			if got := strings.Count(string(all), " 200 OK\r\n"); err != nil || got != want || !strings.Contains(string(all), value+`"}}`) {
				t.Errorf("got %d responses, want %d: %.300s (%v)", got, want, all, err)
			}
		}
	})
}

func TestAuditedSettingsWaitersAreParked(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const waiters = 300 // too many to wait in their handlers
		file := filepath.Join(t.TempDir(), "audit.log")
		trail, err := audit.Open(file, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		defer trail.Close()
		lines := 1 // for the first read
		expectLines := func(n int, text string) {
			t.Helper()
			lines += n
			poll.Until(t, "the audit log has "+text, func() bool {
				all, _ := os.ReadFile(file)
				return strings.Count(string(all), text) == n && strings.Count(string(all), `"key":"/app"`) == lines
			})
		}
		m, config := newMember(t), withHeap(4<<20)
		config.Audit = trail
		address := apitest.Serve(t, m, config)
		target := apitest.SettingsPoll(t, address, "")
		var waiting []func(int, string)
		for range waiters {
			waiting = append(waiting, apitest.BeginPoll(t, address, target))
		}

		leaver := apitest.OpenConn(t, address)
		fmt.Fprintf(leaver, "GET %s HTTP/1.1\r\nHost: witan\r\n\r\n", target)
		time.Sleep(time.Second)
		_ = leaver.Close()
		expectLines(1, `"outcome":"aborted"`)

		written, _ := apitest.Expect(t, address, "PUT /v2/keys/app/k?value=new", "", 201, "")
		for _, expect := range waiting {
			expect(200, "new")
		}
		expectLines(waiters, `"outcome":"ok","status":200,"index":`+written.Get("X-Etcd-Index"))
	})
}

func TestOptionalStreamsLeaveMemoryForPolls(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const clients = 50 // their streams alone would fill the heap
		m := newMember(t)
		address := apitest.Serve(t, m, withHeap(3<<19))
		for range clients {
			apitest.BeginPoll(t, address, "/v2/keys/k?wait=true&stream=true&maxStale=10s", "Accept: text/event-stream", "X-Witan-Fallback: poll")
		}
		var polls []func(int, string)
		for range clients {
			polls = append(polls, apitest.BeginPoll(t, address, "/v2/keys/k?wait=true"))
		}
		set(m, "/k", "new")
		for _, expect := range polls {
			expect(200, "new")
		}
	})
}

// It measures the whole heap, so it must not run in parallel. The simulated network would keep buffers of its own.
func TestIdleEventStreamsKeepNoLargeBuffer(t *testing.T) {
	const clients, size = 300, 50 << 10
	address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
	var streams []io.Reader
	for range clients {
		c := apitest.OpenConn(t, address)
		fmt.Fprint(c, "GET /v3/keys/k?wait=true HTTP/1.1\r\nHost: witan\r\nAccept: text/event-stream\r\n\r\n")
		resp, err := http.ReadResponse(c.Reader, nil)
		if err != nil {
			t.Fatal(err)
		}
		streams = append(streams, resp.Body)
	}
	before := memoryInUse()
	apitest.Expect(t, address, "PUT /v3/keys/k", strings.Repeat("x", size), 201, "", "Content-Type: text/plain")
	for _, stream := range streams {
		if _, err := io.CopyN(io.Discard, stream, size); err != nil {
			t.Fatal(err)
		}
	}
	poll.Until(t, "the buffers are freed", func() bool { return (memoryInUse()-before)/clients < size/2 })
}
