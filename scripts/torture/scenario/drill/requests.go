package drill

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

// callTimeout bounds one call, here as in watcher.lua and poller.py.
const callTimeout = 3 * time.Second

// send returns the header of the response, and an error unless the status is 2xx.
func send(ctx context.Context, method, url, body string) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := secure.HTTPClient().Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %.200q", method, url, resp.Status, text)
	}
	return resp.Header, err
}

func encode(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

func putV3(ctx context.Context, m *procs.Member, key, value string) error {
	return m.PostJSON(ctx, "/v3/kv/put", fmt.Sprintf(`{"key":%q,"value":%q}`, encode(key), encode(value)), new(json.RawMessage))
}

// getV3 returns "" for a missing key.
func getV3(ctx context.Context, m *procs.Member, key string) (string, error) {
	var got struct{ Kvs [1]struct{ Value []byte } }
	err := m.PostJSON(ctx, "/v3/kv/range", fmt.Sprintf(`{"key":%q}`, encode(key)), &got)
	return string(got.Kvs[0].Value), err
}
