//go:build !race

// The race detector allocates by itself and empties pools at random, so counts mean nothing with it.

package httpapi_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
)

const formType = "application/x-www-form-urlencoded"

// heapCost is what one request allocates in the whole process.
type heapCost struct{ objects, bytes uint64 }

// TestAllocationsOfAMember limits what a request allocates from the socket to the store and back.
// The limits are about a tenth above the counts without inlining, as make test builds; -v shows the
// counts. Lower a limit when a change saves something. The test must not run in parallel with others.
func TestAllocationsOfAMember(t *testing.T) {
	var (
		small, large = strings.Repeat("v", 64), strings.Repeat("v", 64<<10)
		list100      = heapCost{256, 35_500}
		list1        = heapCost{33, 3900}
	)
	c := clustertest.Start(t, clustertest.Options{})
	conn := dialMember(t, c.Nodes[0])
	check := func(name, head, form string, limit heapCost, setup ...[]byte) {
		t.Helper()
		got := conn.cost(head, form, setup...)
		t.Logf("%s: %d objects, %d bytes", name, got.objects, got.bytes)
		if got.objects > limit.objects || got.bytes > limit.bytes {
			t.Errorf("%s allocates %d objects and %d bytes, want at most %d and %d", name, got.objects, got.bytes, limit.objects, limit.bytes)
		}
	}
	checkListings := func(when string) {
		t.Helper()
		check("listing of 100 keys "+when, "GET /v2/keys/list", "", list100)
		check("listing of a queue "+when, "GET /v2/keys/queue?sorted=true", "", list1)
	}
	// batch applies ops for each of 100 numbers, which stand in for its {n}.
	batch := func(from int, ops string) {
		var list []string
		for n := from; n < from+100; n++ {
			list = append(list, strings.ReplaceAll(ops, "{n}", fmt.Sprintf("%05d", n)))
		}
		conn.send(memberRequest("POST /v2/batch", "application/json", `{"ops":[`+strings.Join(list, ",")+`]}`))
	}
	setListed := `{"op":"set","key":"/list/{n}","value":"` + small + `"}`

	// The limits of a PUT include raft's step after the response, which only some calls count: 2 objects and 1,280 bytes.
	check("PUT", "PUT /v2/keys/queue/job", "value="+small, heapCost{74, 9400})
	check("GET", "GET /v2/keys/queue/job", "", heapCost{23, 2700})
	batch(0, setListed)
	checkListings("written once")
	for i := range 20 {
		batch(0, setListed)
		batch(100*i, `{"op":"set","key":"/queue/{n}","value":"v"},{"op":"delete","key":"/queue/{n}"}`)
	}
	checkListings("after updates and deletes")
	check("PUT of 64 KiB", "PUT /v2/keys/large", "value="+large, heapCost{81, 252_000})
	// A flush may come at any time, and from then on each read copies the value out of the cache.
	putLarge := memberRequest("PUT /v2/keys/large", formType, "value="+large)
	check("GET of 64 KiB", "GET /v2/keys/large", "", heapCost{29, 2900}, putLarge)

	conn.close()
	c.Stop(0)
	c.Restart(0)
	conn = dialMember(t, c.Nodes[0])
	checkListings("with its history on disk")
	conn.close()
}

// memberConn is a connection to a server of its own. It allocates nothing for a request.
type memberConn struct {
	t        *testing.T
	server   *httpapi.Server
	conn     net.Conn
	response []byte
}

func dialMember(t *testing.T, b httpapi.Backend) *memberConn {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := &memberConn{t: t, server: httpapi.NewServer(b, httpapi.Config{Logger: zerolog.Nop()}), response: make([]byte, 1<<20)}
	go func() { _ = c.server.Serve(l) }() // a failure shows in the requests
	if c.conn, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if err := c.conn.SetDeadline(time.Now().Add(5 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *memberConn) close() {
	_ = c.conn.Close()
	if err := c.server.Close(context.Background()); err != nil {
		c.t.Error(err)
	}
}

func memberRequest(head, contentType, body string) []byte {
	if body == "" {
		return []byte(head + " HTTP/1.1\r\nHost: witan\r\n\r\n")
	}
	return fmt.Appendf(nil, "%s HTTP/1.1\r\nHost: witan\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s", head, contentType, len(body), body)
}

// send sends a request and reads its response, which must be one line of JSON and a success.
func (c *memberConn) send(request []byte) {
	if _, err := c.conn.Write(request); err != nil {
		c.t.Fatal(err)
	}
	var got []byte
	for end := "}\n"; !bytes.HasSuffix(got, []byte(end)); {
		n, err := c.conn.Read(c.response[len(got):])
		if err != nil {
			c.t.Fatalf("%v after %q", err, got)
		}
		got = c.response[:len(got)+n]
		if bytes.Contains(got, []byte("Transfer-Encoding: chunked")) {
			end = "\r\n0\r\n\r\n"
		}
	}
	if !bytes.HasPrefix(got, []byte("HTTP/1.1 20")) {
		c.t.Fatalf("the response is %q", got)
	}
}

// cost returns what a request allocates. The requests of setup are sent before it each time, and do not count.
func (c *memberConn) cost(head, form string, setup ...[]byte) heapCost {
	request := memberRequest(head, formType, form)
	return leastCost(func() {
		for _, r := range setup {
			c.send(r)
		}
	}, func() { c.send(request) })
}

// leastCost returns what a call of run allocates after one of setup. Timers, flushes and the refilling of pools
// only add to a count, so the lowest of many single calls does not depend on the machine or its load.
func leastCost(setup, run func()) heapCost {
	least := heapCost{math.MaxUint64, math.MaxUint64}
	var before, after runtime.MemStats
	for range 100 {
		setup()
		runtime.ReadMemStats(&before)
		run()
		runtime.ReadMemStats(&after)
		least.objects = min(least.objects, after.Mallocs-before.Mallocs)
		least.bytes = min(least.bytes, after.TotalAlloc-before.TotalAlloc)
	}
	return least
}
