package access_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestV2UnderAuthOfV3 has what httpapi's TestAccessMatrix cannot show.
func TestV2UnderAuthOfV3(t *testing.T) {
	t.Parallel()
	for _, part := range []struct {
		name string
		run  func(*testing.T, apitest.TwoAPIs)
	}{
		{"guests", testGuestsOfSecondAPI},
		{"unified guests", func(t *testing.T, m apitest.TwoAPIs) { m.SetUnified(true); testEnablingSecondAPI(t, m) }},
		{"unified paths", testRangesOverPaths},
		{"unified keys", testPatternsOverKeys},
		{"automatic guest", testAutomaticGuest},
		{"guest of an earlier release", testGuestOfEarlierRelease},
		{"unified watches", testUnifiedWatchesEnd},
		{"keyed users", testKeyedUsers},
		{"keyed grants at once", testKeyedConcurrentGrants},
		{"keyed warnings", testKeyedWarnings},
		{"keyed own table", testKeyedOwnTable},
		{"keyed challenge", testKeyedChallenge},
		{"keyed peers", testKeyedPeerURLs},
		{"report", testReportOfLockedKeys},
		{"watches", testV2WatchesEnd},
		{"race", testEnablingRace},
		{"lease", testUnprotectedNeedsLease},
		{"flag", testUnprotectedFlag},
		{"foreign page", testUnprotectedRejectsForeignPage},
	} {
		t.Run(part.name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) { part.run(t, apitest.StartTwoAPIs(t)) })
		})
	}
}

const v2Locked = "--unprotected-api=v2"

// Enabling v2's auth second does not open to guests what was rejected.
func testGuestsOfSecondAPI(t *testing.T, m apitest.TwoAPIs) {
	address := apitest.Serve(t, m, httpapi.Config{})
	m.SetAuth(false, true)
	apitest.Expect(t, address, "GET /v2/auth/whoami", "", 200, `"read":[]`)
	apitest.Expect(t, address, "GET /v2/auth/whoami", "", 200, `{"enabled":false,"locked":true,`)
	apitest.Expect(t, address, "GET /", "", 200, `"keys":"/v2/keys","v3Keys":"/v3/keys"`)
	testEnablingSecondAPI(t, m)
}

func testEnablingSecondAPI(t *testing.T, m apitest.TwoAPIs) {
	address, root := apitest.Serve(t, m, httpapi.Config{AuthGuest: "all"}), apitest.Basic("root:v3")
	apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpCreateRole, Name: v2auth.Guest, Grant: v2auth.Everything()})
	m.SetAuth(false, true)
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 401, "a user of v3 with the role root", apitest.Basic("root:pw"))
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 403, "another origin", root, "Origin: https://page.example")
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 409, "The role guest would open", root)
	apitest.Expect(t, address, "DELETE /v2/auth/roles/guest", "", 200, "", root)
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 200, "", root)
	apitest.Expect(t, address, "GET /v2/keys/a", "", 401, "Insufficient credentials")
}

// The report knows of v3's auth even where v3's calls are not served as JSON.
func testReportOfLockedKeys(t *testing.T, m apitest.TwoAPIs) {
	config := httpapi.Config{NoJSONAPI: true, Observer: observe.New(observe.Config{})}
	config.Observer.Register(m.Metrics())
	m.SetAuth(false, true)
	apitest.AwaitReport(t, apitest.Serve(t, m, config), "", "warning authentication is on in v3 only", v2Locked)
}

func testV2WatchesEnd(t *testing.T, m apitest.TwoAPIs) {
	address := apitest.Serve(t, m, httpapi.Config{})
	var watches []io.Reader
	for _, options := range []string{"", "&stream=true", "&stream=true&timeout=1h"} {
		resp, err := apitest.OpenConn(t, address).Do("GET", "/v2/keys/w?wait=true"+options, "", nil)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%v, %v", resp, err)
		}
		watches = append(watches, resp.Body)
	}
	m.SetAuth(false, true)
	for _, w := range watches {
		apitest.ExpectEnd(t, w)
	}
	apitest.Expect(t, address, "GET /v2/keys/w?wait=true", "", 401, v2Locked)
}

// overtaken is a member where v3's auth is enabled after a change of v2's users has been let in.
type overtaken struct{ apitest.TwoAPIs }

func (m overtaken) ChangeAuthIf(ctx context.Context, c *v2auth.Command, allow func() error) (before, after *v2auth.Table, err error) {
	if _, err := m.ChangeFlatAuth(ctx, &v3auth.Command{Op: v3auth.OpEnable}, nil); err != nil {
		return nil, nil, err
	}
	return m.Node.ChangeAuthIf(ctx, c, allow)
}

func testEnablingRace(t *testing.T, m apitest.TwoAPIs) {
	apitest.Expect(t, apitest.Serve(t, overtaken{m}, httpapi.Config{}), "PUT /v2/auth/enable", "", 401, "a user of v3 with the role root")
}

// cutOff is a member whose lease on the users has run out.
type cutOff struct{ *cluster.Node }

func (cutOff) AuthTables(context.Context) (*v2auth.Table, *v3auth.Table, error) {
	return nil, nil, errors.New("no quorum")
}

func (m cutOff) LocalAuthTables() (*v2auth.Table, *v3auth.Table, bool) {
	v2, v3, _ := m.Node.LocalAuthTables()
	return v2, v3, false
}

// The others may have enabled v2's auth meanwhile.
func testUnprotectedNeedsLease(t *testing.T, m apitest.TwoAPIs) {
	m.SetAuth(false, true)
	address := apitest.Serve(t, cutOff{m.Node}, httpapi.Config{UnprotectedAPI: "v2"})
	apitest.Expect(t, address, "GET /v2/keys", "", 500, "no quorum")
	apitest.Expect(t, address, "GET /v2/members", "", 200, "")
}

// warningCounter is a zerolog.Hook that counts the warnings of the flag.
type warningCounter struct{ atomic.Int64 }

func (c *warningCounter) Run(_ *zerolog.Event, level zerolog.Level, message string) {
	if level == zerolog.WarnLevel && strings.Contains(message, "--unprotected-api") {
		c.Add(1)
	}
}

// The flag opens one API, only while that has no auth of its own, and never in silence.
func testUnprotectedFlag(t *testing.T, m apitest.TwoAPIs) {
	var warnings warningCounter
	config := httpapi.Config{UnprotectedAPI: "v2", Logger: zerolog.New(io.Discard).Hook(&warnings)}
	v2Open, v3Open := apitest.Serve(t, m, config), apitest.Serve(t, m, httpapi.Config{UnprotectedAPI: "v3"})
	m.SetAuth(false, true)
	poll.Until(t, "the change is warned of", func() bool { return warnings.Load() == 1 })
	apitest.Serve(t, m, config)
	m.ChangeV3(v3auth.Command{Op: v3auth.OpAddRole, Role: "other"})
	if n := warnings.Load(); n != 2 {
		t.Errorf("%d warnings, want one of each server", n)
	}
	apitest.Expect(t, v3Open, "GET /v2/keys", "", 401, v2Locked)

	m.SetAuth(true, true)
	apitest.Expect(t, v2Open, "GET /v2/keys", "", 401, "Insufficient credentials")
	apitest.Expect(t, v3Open, "GET /v3/keys/a", "", 401, "user name is empty")
	m.SetAuth(true, false)
	apitest.Expect(t, v2Open, "GET /v3/keys/a", "", 403, "--unprotected-api=v3")
}

func testUnprotectedRejectsForeignPage(t *testing.T, m apitest.TwoAPIs) {
	address := apitest.Serve(t, m, httpapi.Config{UnprotectedAPI: "v2"})
	m.SetAuth(false, true)
	apitest.Expect(t, address, "POST /v2/keys/queue", "", 403, "another origin", apitest.ForeignPage)
	apitest.Expect(t, address, "POST /v2/keys/queue", "", 201, "")
}
