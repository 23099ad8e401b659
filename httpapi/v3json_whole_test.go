package httpapi_test

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Perl's Net::Etcd takes the first chunk for the whole response. With a Content-Length, it takes the first read.
func TestJSONResponseIsOneChunk(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := apitest.V3Node(t)
		serve := func(budget int64) string {
			server := httpapi.NewServer(node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: budget}})
			t.Cleanup(func() { poll.Until(t, "all memory is returned", func() bool { return server.MemoryUsed() == 0 }) })
			return apitest.Run(t, server)
		}
		roomy, small, tight := serve(64<<20), serve(3<<20), serve(1<<20)
		value := strings.Repeat("v", 30_000)
		for i := range 20 {
			apitest.Expect(t, roomy, fmt.Sprint("PUT /v3/keys/k", i), value, 201, "")
		}
		const all = `{"key":"aw==","range_end":"bA==","prev_kv":true}`
		const txn = `{"success":[{"request_range":` + all + `}]}`
		for _, tt := range []struct {
			name, address, call, request string
			values                       int
			whole                        bool
		}{
			{"one key", roomy, "range", `{"key":"azA="}`, 1, true},
			{"a range", roomy, "range", all, 20, true},
			{"a range that is read in parts", small, "range", all, 20, true},
			{"a range without room", tight, "range", all, 20, false},
			{"a transaction", roomy, "txn", txn, 20, true},
			{"a transaction without room", tight, "txn", txn, 20, false},
			{"a delete", roomy, "deleterange", all, 20, true},
		} {
			chunks := chunksOf(t, tt.address, "/v3/kv/"+tt.call, tt.request)
			body := strings.Join(chunks, "")
			if values := strings.Count(body, apitest.B64(value)); (len(chunks) == 1) != tt.whole || values != tt.values || !json.Valid([]byte(body)) {
				t.Errorf("%s: %d chunks with %d values: %.50s", tt.name, len(chunks), values, body)
			}
		}
	})
}

// chunksOf posts a request, and returns the chunks of the response. A response with a Content-Length has none.
func chunksOf(t *testing.T, address, path, request string) (chunks []string) {
	t.Helper()
	c := apitest.OpenConn(t, address)
	resp, err := c.Do("POST", path, request, nil)
	for err == nil && resp.ContentLength < 0 {
		var size int
		if _, err = fmt.Fscanf(c.Reader, "%x\n", &size); size == 0 {
			break
		}
		chunk := make([]byte, size+len("\r\n"))
		_, err = io.ReadFull(c.Reader, chunk)
		chunks = append(chunks, string(chunk[:size]))
	}
	if err != nil {
		t.Fatal(err)
	}
	return chunks
}
