package render

import (
	"crypto/rand"
	"net/http"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// batchBeforeRequest gives two keys one new value before each request.
type batchBeforeRequest struct{ writer *client.Client }

func (b batchBeforeRequest) RoundTrip(r *http.Request) (*http.Response, error) {
	value := rand.Text()
	_, err := b.writer.Batch(r.Context(),
		client.Op{Op: client.OpSet, Key: "/tls/cert", Value: value}, client.Op{Op: client.OpSet, Key: "/tls/key", Value: value})
	if err != nil {
		return nil, err
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestSnapshotSeesABatchAsAWhole(t *testing.T) {
	config := client.Config{Endpoints: []string{binaries.Start(t, "--groups", "4").URL}, Timeout: time.Minute}
	writer, _ := client.New(config)
	config.Transport = batchBeforeRequest{writer}
	reader, _ := client.New(config)
	s, err := newSource(kvclient.V2(reader), t.Logf, "", "/tls/cert", "/a", "/b", "/tls/key").read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(s.values) != 2 || s.values["/tls/cert"] != s.values["/tls/key"] {
		t.Errorf("got %v, want two equal values", s.values)
	}
}
