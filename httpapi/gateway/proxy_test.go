package gateway

import (
	"io"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"
)

// measuredPool records the size of the last buffer that it has handed out.
type measuredPool struct {
	httputil.BufferPool
	size *atomic.Int64
}

func (p measuredPool) Get() []byte {
	b := p.BufferPool.Get()
	p.size.Store(int64(len(b)))
	return b
}

func TestWatchHoldsASmallBuffer(t *testing.T) {
	body := strings.Repeat("x", 3*copyBytes) + "\n"
	member := startBackend(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	g, base := startGateway(t, Config{}, member.URL)
	var size atomic.Int64
	for _, proxy := range []*httputil.ReverseProxy{g.proxy, g.watchProxy} {
		proxy.BufferPool = measuredPool{proxy.BufferPool, &size}
	}
	for query, want := range map[string]int64{"?wait=true": watchCopyBytes, "?recursive=true": copyBytes} {
		_, got := send(t, newRequest(t, "GET", base+"/v2/keys/a"+query, ""))
		if strings.TrimSpace(got) != strings.TrimSpace(body) || size.Load() != want {
			t.Errorf("%s: %d bytes arrived through a buffer of %d, want %d through %d", query, len(got), size.Load(), len(body), want)
		}
	}
}
