package procs

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// SetToken sets the token for the requests of this file, once v3's auth is enabled.
func (c *Cluster) SetToken(token string) { c.config.Token = token }

// ReadyV3 waits until the member answers a linearizable read of the v3 API. It fails like Await.
func (m *Member) ReadyV3(ctx context.Context) error {
	return m.Await(ctx, 10*time.Millisecond, func(ctx context.Context) error {
		return m.PostJSON(ctx, "/v3/kv/range", `{"key":"AA=="}`, new(json.RawMessage))
	})
}

// ReadyV3 waits until every member answers a linearizable read of the v3 API.
func (c *Cluster) ReadyV3(ctx context.Context) error {
	for _, m := range c.Members {
		if err := m.ReadyV3(ctx); err != nil {
			return m.WithLog(err)
		}
	}
	return nil
}

// LeaderV3 waits until a running member says in its v3 status that it leads, and returns it. If ctx
// ends first, the error is ErrNoLeader.
func (c *Cluster) LeaderV3(ctx context.Context) (*Member, error) {
	for ctx.Err() == nil {
		for _, m := range c.Members {
			var status struct {
				Header struct {
					Member string `json:"member_id"`
				}
				Leader string
			}
			if m.Running() && m.PostJSON(ctx, "/v3/maintenance/status", "{}", &status) == nil &&
				status.Leader != "" && status.Leader == status.Header.Member {
				return m, nil
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
	return nil, ErrNoLeader
}

// PostJSON is like GetJSON, for a POST request with a body.
func (m *Member) PostJSON(ctx context.Context, path, body string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.Client+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	if m.config.Token != "" {
		req.Header.Set("Authorization", m.config.Token)
	}
	resp, err := secure.HTTPClient().Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("procs: POST %s of %s: %s", path, m.Name, resp.Status)
	}
	return json.NewDecoder(resp.Body).Decode(into)
}
