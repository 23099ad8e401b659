package httpapi_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// TestBackupReaderPauses tries each way to a backup, at a member and through a gateway.
func TestBackupReaderPauses(t *testing.T) {
	if testing.Short() {
		t.Skip("it makes dozens of backups, and -short is set")
	}
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const timeout, size = 100 * time.Millisecond, 3 << 20 // more than the buffers on the way hold
		node, random, value := apitest.V3Node(t), rand.NewChaCha8([32]byte{}), make([]byte, size/8)
		for i := range 8 {
			_, _ = random.Read(value)
			if _, err := node.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(fmt.Sprint("/", i)), Value: string(value)}, 0); err != nil {
				t.Fatal(err)
			}
		}
		limits := httpserver.Limits{WriteTimeout: timeout}
		member := apitest.Serve(t, node, httpapi.Config{Limits: limits})
		proxy := apitest.ServeGatewayWith(t, gateway.Config{Limits: limits}, "http://"+member)
		// ReverseProxy flushes the header under a mutex, and would stop the fake clock if the body came at once.
		plainProxy := apitest.ServeGatewayWith(t, gateway.Config{Limits: limits}, apitest.ServeHandler(t, func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			time.Sleep(time.Millisecond)
			_, _ = io.WriteString(w, strings.Repeat(strings.Repeat("x", 1024)+"\n", size/1024))
		}))
		whole := func(resp *http.Response) bool {
			n, err := io.Copy(io.Discard, resp.Body)
			return err == nil && n > size
		}
		for _, way := range []struct{ line, body, kind, proxy string }{
			{"GET /v2/backup", "", "", plainProxy},
			{"POST /v3/maintenance/snapshot", "{}", "application/json", plainProxy},
			{"POST /etcdserverpb.Maintenance/Snapshot", "\x00\x00\x00\x00\x00", "application/grpc", proxy},
		} {
			for _, version := range []int{1, 2} {
				open := func(address string) *http.Response {
					c := apitest.NewProxyClient(t, "http://"+address, version)
					c.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10}
					return c.Open(way.line, strings.NewReader(way.body), "Content-Type", way.kind, "Te", "trailers")
				}
				direct, proxied := open(member), open(way.proxy)
				time.Sleep(30 * timeout)
				if a, b := whole(direct), whole(proxied); !a || !b {
					t.Fatalf("%s, HTTP/%d: after a pause, whole at the member: %t, at the gateway: %t", way.line, version, a, b)
				}
				first := open(member)
				time.Sleep(2 * timeout)
				second := open(member)
				time.Sleep(2 * timeout)
				if !whole(open(member)) || whole(first) {
					t.Fatalf("%s, HTTP/%d: the longest pause has not made room for a third backup", way.line, version)
				}
				if time.Sleep(70 * timeout); whole(second) {
					t.Fatalf("%s, HTTP/%d: a pause has no limit", way.line, version)
				}
			}
		}
	})
}
