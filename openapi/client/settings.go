package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/pacer"
)

// settingsWait is the length of one long poll. With Timeout, it bounds the wait for a frozen member.
const settingsWait = silenceLimit

// ErrNoSettings means that the endpoint does not serve /v2/settings.
var ErrNoSettings = errors.New("/v2/settings is unknown to this server, which is not witan")

// Settings is a directory as it was at one moment. It never has part of a batch.
type Settings struct {
	View   string            `json:"view"` // the same for the same Exists and Values
	Index  uint64            `json:"index"`
	Exists bool              `json:"exists"`
	Values map[string]string `json:"values"` // by the path below the directory, such as "db/host"; with the exact bytes
}

// SettingsOptions are the options of [Client.Settings] and [Client.FollowSettings]. Nil means the zero value.
type SettingsOptions struct {
	// Hidden includes the keys that begin with "_".
	Hidden bool
	// MaxStale accepts a member's own copy of this age in place of a quorum read.
	MaxStale time.Duration
}

// Settings reads all values below a directory. Witan only.
func (c *Client) Settings(ctx context.Context, dir string, opts *SettingsOptions) (*Settings, error) {
	return c.settings(ctx, dir, "", orZero(opts))
}

// FollowSettings yields the values below a directory, and again whenever they differ. Changes in quick succession
// may come as one. Witan only.
//
// It yields every failure too, and tries again unless the caller leaves the loop: at once after a single broken
// connection, and otherwise after a pause. So a program can keep its last settings through an outage or a mistake in its
// permissions. The sequence ends, without an error, when ctx does.
func (c *Client) FollowSettings(ctx context.Context, dir string, opts *SettingsOptions) iter.Seq2[*Settings, error] {
	return func(yield func(*Settings, error) bool) {
		var pace pacer.Pacer
		for view := ""; ; {
			s, err := c.settings(ctx, dir, view, orZero(opts))
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				// Behind a load balancer, the failover of a request has no second endpoint to try.
				broke := IsTemporary(err) && !pacer.IsRefusal(err)
				pause := pace.Failed(broke, maxBackoff/2+rand.N(maxBackoff/2)) //nolint:gosec // jitter
				if !yield(nil, err) || !ctxtime.Sleep(ctx, pause) {
					return
				}
				continue
			}
			pace.Succeeded()
			if s.View == view {
				continue
			}
			view = s.View
			if !yield(s, nil) {
				return
			}
		}
	}
}

// settings makes one read. With a view it is a long poll.
func (c *Client) settings(ctx context.Context, dir, view string, o SettingsOptions) (*Settings, error) {
	query := url.Values{}
	if view != "" {
		query = url.Values{"wait": {"true"}, "view": {view}, "timeout": {settingsWait.String()}}
	}
	if o.Hidden {
		query.Set("hidden", "true")
	}
	if o.MaxStale > 0 {
		query.Set("maxStale", o.MaxStale.String())
	}
	target := url.URL{Path: "/v2/settings" + CleanKey(dir), RawQuery: query.Encode()}
	var body settingsBody
	err := c.Call(ctx, http.MethodGet, target.String(), nil, &body)
	if e, ok := errors.AsType[*Error](err); ok && e.Status == http.StatusNotFound {
		return nil, ErrNoSettings
	}
	if err != nil {
		return nil, err
	}
	return body.decode()
}

// settingsBody is a response of /v2/settings.
type settingsBody struct {
	Settings
	Base64 map[string][]byte `json:"base64"`
}

func (b *settingsBody) decode() (*Settings, error) {
	if b.View == "" || b.Values == nil {
		return nil, ErrNoSettings
	}
	for encoded, value := range b.Base64 {
		name, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, fmt.Errorf("the name %q of a setting: %w", encoded, err)
		}
		b.Values[string(name)] = string(value)
	}
	return &b.Settings, nil
}
