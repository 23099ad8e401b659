package httpapi_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/go-chi/chi/v5"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/util/hostcheck"
	"github.com/witan-kv/witan/store"
)

// direct serves a request without a connection. Beside real header lines,
// "CN: name" stands for a verified client certificate and "Host: name" for the host.
func direct(h http.Handler, method, target, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for _, line := range headers {
		name, value, _ := strings.Cut(line, ": ")
		chain := []*x509.Certificate{{Subject: pkix.Name{CommonName: value}}, {Subject: pkix.Name{CommonName: "root"}}}
		switch name {
		case "CN":
			r.TLS = &tls.ConnectionState{PeerCertificates: chain, VerifiedChains: [][]*x509.Certificate{chain}}
		case "Unverified-CN":
			r.TLS = &tls.ConnectionState{PeerCertificates: chain}
		case "Content-Type":
			r.Header.Set(name, value)
		case "Host":
			r.Host = value
		default:
			r.Header.Add(name, value)
		}
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// rank orders callers by what they may do.
type rank int

const (
	rankAnybody rank = iota // also with wrong credentials
	rankGuest               // or a user without permissions
	rankReader              // of /app/*
	rankWriter
	rankRoot
)

var rankedCallers = map[string]struct {
	rank    rank
	headers []string
}{
	"wrong password":              {rankAnybody, []string{apitest.Basic("root:no")}},
	"unknown user":                {rankAnybody, []string{apitest.Basic("eve:pw")}},
	"empty user":                  {rankAnybody, []string{apitest.Basic(":")}},
	"bad base64":                  {rankAnybody, []string{"Authorization: Basic !"}},
	"bearer":                      {rankAnybody, []string{"Authorization: Bearer cm9vdDpwdw=="}},
	"two headers":                 {rankAnybody, []string{apitest.Basic("root:pw"), apitest.Basic("root:pw")}},
	"certificate, wrong password": {rankAnybody, []string{"CN: root", apitest.Basic("root:no")}},
	"guest":                       {rankGuest, nil},
	"empty header":                {rankGuest, []string{"Authorization: "}},
	"user without permissions":    {rankGuest, []string{apitest.Basic("idle:pw")}},
	"certificate of no user":      {rankGuest, []string{"CN: root\x00"}},
	"certificate without a name":  {rankGuest, []string{"CN: "}},
	"unverified certificate":      {rankGuest, []string{"Unverified-CN: root"}},
	"certificate of a gateway":    {rankGuest, []string{"CN: root", "Via: 1.1 witan"}},
	"certificate of a proxy":      {rankGuest, []string{"CN: root", "X-Forwarded-For: 10.0.0.1"}},
	"reader":                      {rankReader, []string{apitest.Basic("reader:pw"), "X-HTTP-Method-Override: GET"}},
	"certificate, other user":     {rankReader, []string{"CN: root", apitest.Basic("reader:pw")}},
	"writer":                      {rankWriter, []string{apitest.Basic("writer:pw")}},
	"writer by certificate":       {rankWriter, []string{"CN: writer"}},
	"root":                        {rankRoot, []string{apitest.Basic("root:pw")}},
	"root by certificate":         {rankRoot, []string{"CN: root"}},
}

// accessRow is the expected access to a route. A row without a target uses the pattern.
type accessRow struct {
	read, write  rank // the lowest rank for GET and HEAD, and for other methods
	target, body string
}

func (r accessRow) bodyOf(method string) string {
	if method == http.MethodPut || method == http.MethodPost || method == http.MethodPatch {
		return r.body
	}
	return ""
}

// heldID has the form of the id of a lock, which tells its TTL.
const heldID = "ABCDEFGHIJKLMNOPQRSTUVWXYZ-15s"

// useDirs has the keys of locks, queues and the like.
var useDirs = []string{"/locks/", "/elections/", "/barriers/", "/queues/", "/topics/"}

// prepareUse gives a request to target something to change. Otherwise it would only read.
func prepareUse(m *member, target string) {
	if strings.HasPrefix(target, "/v2/queues/app/") || strings.HasPrefix(target, "/v2/topics/app/") {
		for _, dir := range []string{"/queues/app", "/topics/app"} {
			m.apply(store.Command{Op: store.OpDelete, Key: store.ParseKey(dir), Dir: true, Recursive: true})
		}
		set(m, "/queues/app/jobs/1", "")
		set(m, "/queues/app/failed/2", "")
	}
}

var accessRows = map[string]accessRow{
	"/v2/keys":      {rankReader, rankWriter, "/v2/keys/app/a", ""},
	"/v2/batch":     {rankWriter, rankWriter, "", `{"ops":[{"op":"set","key":"/app/a","value":"1"}]}`},
	"/v2/events":    {rankReader, rankRoot, "/v2/events?prefix=/app", ""},
	"/v2/search":    {rankReader, rankRoot, "/v2/search?prefix=/app&q=a", ""},
	"/v2/usage":     {rankReader, rankRoot, "/v2/usage?prefix=/app", ""},
	"/v2/traffic":   {rankRoot, rankRoot, "/v2/traffic?duration=100ms", ""},
	"/v2/history/*": {rankReader, rankRoot, "/v2/history/app/a", ""},
	"/v2/changes/*": {rankReader, rankRoot, "/v2/changes/app", ""},
	"/v2/forget/*":  {rankRoot, rankRoot, "/v2/forget/app/a", ""},

	// A plan only reads. TestUndoPermissions has the writes.
	"/v2/changes": {rankWriter, rankWriter, "", ""},
	"/v2/undo":    {rankReader, rankReader, "/v2/undo?index=999999", ""},
	"/v2/undo/*":  {rankReader, rankReader, "/v2/undo/app?index=999999", ""},

	"/v2/settings/*": {rankReader, rankReader, "/v2/settings/app", "{}"},

	"/v2/services":   {read: rankReader, write: rankRoot},
	"/v2/services/*": {rankReader, rankRoot, "/v2/services/app", ""},

	"/v2/services/{name}/{id}":      {rankReader, rankWriter, "/v2/services/app/a", `{"address":"a:1"}`},
	"/v2/services/{name}/{id}/down": {rankReader, rankWriter, "/v2/services/app/b/down", `{"reason":"test"}`},
	"/v2/drains/{host}":             {rankReader, rankWriter, "/v2/drains/nowhere", ""},

	"/v2/locks":                 {read: rankReader, write: rankRoot},
	"/v2/locks/{name}":          {rankReader, rankWriter, "/v2/locks/app?limit=1000", ""},
	"/v2/locks/{name}/{id}":     {rankReader, rankWriter, "/v2/locks/app/" + heldID, ""},
	"/v2/elections":             {read: rankReader, write: rankRoot},
	"/v2/elections/{name}":      {rankReader, rankWriter, "/v2/elections/app", ""},
	"/v2/elections/{name}/{id}": {rankReader, rankWriter, "/v2/elections/app/" + heldID, ""},
	"/v2/barriers/{name}":       {rankReader, rankWriter, "/v2/barriers/app?count=1", ""},

	"/v2/queues":                          {read: rankReader, write: rankRoot},
	"/v2/queues/{name}":                   {rankReader, rankWriter, "/v2/queues/app", ""},
	"/v2/queues/{name}/jobs/{id}":         {rankReader, rankWriter, "/v2/queues/app/jobs/1", ""},
	"/v2/queues/{name}/batch/jobs":        {rankReader, rankWriter, "/v2/queues/app/batch/jobs?maxDepth=9", `{"jobs":[{"value":""}]}`},
	"/v2/queues/{name}/batch/claims":      {rankReader, rankWriter, "/v2/queues/app/batch/claims", ""},
	"/v2/queues/{name}/batch/renew":       {rankReader, rankWriter, "/v2/queues/app/batch/renew", `{"ids":["1.a"]}`},
	"/v2/queues/{name}/batch/finish":      {rankReader, rankWriter, "/v2/queues/app/batch/finish", `{"ids":["1.a"]}`},
	"/v2/queues/{name}/jobs":              {rankReader, rankWriter, "/v2/queues/app/jobs", ""},
	"/v2/queues/{name}/claims":            {rankReader, rankWriter, "/v2/queues/app/claims", ""},
	"/v2/queues/{name}/claims/{id}":       {rankReader, rankWriter, "/v2/queues/app/claims/1." + heldID, ""},
	"/v2/queues/{name}/failed":            {rankReader, rankRoot, "/v2/queues/app/failed", ""},
	"/v2/queues/{name}/failed/{id}":       {rankReader, rankWriter, "/v2/queues/app/failed/2", ""},
	"/v2/queues/{name}/failed/{id}/retry": {rankReader, rankWriter, "/v2/queues/app/failed/2/retry", ""},

	"/v2/topics":                                 {read: rankReader, write: rankRoot},
	"/v2/topics/{name}":                          {rankReader, rankRoot, "/v2/topics/app", ""},
	"/v2/topics/{name}/messages":                 {rankReader, rankWriter, "/v2/topics/app/messages", ""},
	"/v2/topics/{name}/subscribers/{subscriber}": {rankReader, rankWriter, "/v2/topics/app/subscribers/s", ""},

	// These only explain a wrong path.
	"/v2/locks/*":     {rankGuest, rankGuest, "/v2/locks/", ""},
	"/v2/elections/*": {rankGuest, rankGuest, "/v2/elections/", ""},
	"/v2/barriers/*":  {rankGuest, rankGuest, "/v2/barriers/", ""},
	"/v2/queues/*":    {rankGuest, rankGuest, "/v2/queues/", ""},
	"/v2/topics/*":    {rankGuest, rankGuest, "/v2/topics/", ""},

	"/v2/auth/whoami":   {read: rankGuest, write: rankRoot},
	"/v2/auth/enable":   {write: rankRoot},
	"/v2/auth/unified":  {read: rankRoot, write: rankRoot},
	"/v2/members":       {write: rankRoot},
	"/v2/members/*":     {write: rankRoot},
	"/v2/auth/users":    {read: rankRoot, write: rankRoot},
	"/v2/auth/users/*":  {read: rankRoot, write: rankRoot},
	"/v2/auth/roles":    {read: rankRoot, write: rankRoot},
	"/v2/auth/roles/*":  {read: rankRoot, write: rankRoot},
	"/v2/backup":        {read: rankRoot, write: rankRoot},
	"/config/local/log": {read: rankRoot, write: rankRoot},
	"/debug/pprof/*":    {read: rankRoot, write: rankRoot},

	"/v2/machines": {}, "/v2/stats/store": {}, "/v2/stats/self": {}, "/v2/stats/leader": {}, "/v2/stats/groups": {},
	"/v2/cluster": {},
	"/version":    {}, "/health": {}, "/livez": {}, "/readyz": {}, "/metrics": {},
	"/livez/{check}": {target: "/livez/serializable_read"}, "/readyz/{check}": {target: "/readyz/non_learner"},
	"/ui": {}, "/ui/*": {},
	"/": {}, "/docs": {}, "/docs/": {}, "/docs/{file}": {}, "/openapi.yaml": {}, "/openapi.json": {}, "/openapi-app.json": {},
}

// TestAccessTable sends every method to every route as every kind of caller.
func TestAccessTable(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	apitest.AddUser(t, m, "idle", "", "")
	apitest.AddUser(t, m, "reader", "/app/* /services/app/* "+strings.Join(useDirs, "* ")+"*", "")
	apitest.AddUser(t, m, "writer", "/*", "/*") // all keys, which is not root
	apitest.EnableAuth(t, m)
	users := m.users.Load()
	server := httpapi.NewServer(m, httpapi.Config{CertUsers: true, Pprof: true, BcryptCost: bcrypt.MinCost})
	routes := slices.DeleteFunc(server.Routes().Routes(), func(r chi.Route) bool {
		return strings.HasPrefix(r.Pattern, "/v3/") // TestAccessMatrix
	})
	if len(routes) != len(accessRows) {
		t.Errorf("%d routes and %d rows", len(routes), len(accessRows))
	}
	for _, route := range routes {
		row, ok := accessRows[route.Pattern]
		if !ok {
			t.Errorf("%s has no row: decide who may use it, here and in route.Table", route.Pattern)
			continue
		}
		if row.target == "" {
			row.target = route.Pattern
		}
		for _, method := range []string{"GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "TRACE", "OPTIONS"} {
			checkAccess(t, row, method, func(headers ...string) int {
				defer m.users.Store(users) // root may have disabled auth
				prepareUse(m, row.target)
				return direct(server.Handler(), method, row.target, row.bodyOf(method), headers...).Code
			})
		}
	}
}

func checkAccess(t *testing.T, row accessRow, method string, send func(headers ...string) int) {
	t.Helper()
	need := row.write
	switch method {
	case http.MethodGet, http.MethodHead:
		need = row.read
	case http.MethodOptions:
		need = rankAnybody
	}
	served := send(apitest.Basic("root:pw")) != http.StatusMethodNotAllowed
	for name, c := range rankedCallers {
		status := send(c.headers...)
		ok := (status == http.StatusUnauthorized) == (c.rank < need) && status < http.StatusInternalServerError
		if !served {
			ok = slices.Contains([]int{http.StatusUnauthorized, http.StatusMethodNotAllowed}, status)
		}
		if !ok {
			t.Errorf("%s %s as %s: %d", method, row.target, name, status)
		}
	}
}

func listedHosts(names ...string) httpserver.Hosts {
	return httpserver.Hosts{Rules: hostcheck.Rules{Listed: names}}
}

func TestAccessSettings(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	apitest.EnableAuth(t, m)
	const page = "Origin: https://page.example"
	root, listed, all := apitest.Basic("root:pw"), httpapi.Config{CORS: []string{"https://page.example"}}, httpapi.Config{CORS: []string{"*"}}
	hosts := httpapi.Config{Hosts: listedHosts("kv.example", "::1")}
	for name, tt := range map[string]struct {
		config  httpapi.Config
		request string
		headers []string
		want    int
	}{
		"certificates are no users by default": {httpapi.Config{}, "GET /v2/auth/users", []string{"CN: root"}, 401},
		"no pprof by default":                  {httpapi.Config{}, "GET /debug/pprof/heap", []string{root}, 404},
		"pprof":                                {httpapi.Config{Pprof: true}, "GET /debug/pprof/heap", []string{root}, 200},
		"no command line":                      {httpapi.Config{Pprof: true}, "GET /debug/pprof/cmdline", []string{root}, 404},

		"foreign origin":      {httpapi.Config{}, "POST /v2/keys/q", []string{root, page}, 403},
		"null origin":         {listed, "POST /v2/keys/q", []string{root, "Origin: null"}, 403},
		"foreign site":        {httpapi.Config{}, "POST /v2/batch", []string{root, "Sec-Fetch-Site: cross-site"}, 403},
		"neighbouring site":   {httpapi.Config{}, "POST /v2/members", []string{root, "Sec-Fetch-Site: same-site"}, 403},
		"foreign read":        {httpapi.Config{}, "GET /v2/keys", []string{root, page}, 200},
		"own origin":          {httpapi.Config{}, "POST /v2/keys/q", []string{root, page, "Host: page.example"}, 201},
		"listed origin":       {listed, "POST /v2/keys/q", []string{root, page, "Sec-Fetch-Site: cross-site"}, 201},
		"any origin, POST":    {all, "POST /v2/keys/q", []string{root, page}, 403},
		"any origin, PUT":     {all, "PUT /v2/keys/new", []string{root, page}, 201},
		"listed host":         {hosts, "GET /version", []string{"Host: KV.example:2379"}, 200},
		"listed IPv6 address": {hosts, "GET /version", []string{"Host: [::1]:2379"}, 200},
		"other host":          {hosts, "GET /version", []string{"Host: kv.example.evil.example"}, 421},
		"other host over TLS": {hosts, "GET /version", []string{"Host: other.example", "CN: "}, 200},
	} {
		method, target, _ := strings.Cut(tt.request, " ")
		if w := direct(httpapi.NewServer(m, tt.config).Handler(), method, target, "", tt.headers...); w.Code != tt.want {
			t.Errorf("%s: %d %.200s, want %d", name, w.Code, w.Body, tt.want)
		}
	}
	if w := direct(httpapi.NewServer(m, hosts).Checks(), "GET", "/livez", "", "Host: 10.0.0.1"); w.Code != http.StatusOK {
		t.Errorf("a probe by IP address: %d", w.Code)
	}
}

func TestAuthGuestSetting(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	apitest.AddUser(t, m, v2auth.Root, "", "")
	disabled := m.users.Load()
	for setting, want := range map[string][2]int{"": {401, 401}, "none": {401, 401}, "read": {200, 401}, "all": {200, 201}} {
		m.users.Store(disabled)
		h := httpapi.NewServer(m, httpapi.Config{AuthGuest: setting}).Handler()
		direct(h, "PUT", "/v2/auth/enable", "")
		if got := [2]int{direct(h, "GET", "/v2/keys", "").Code, direct(h, "POST", "/v2/keys/q", "").Code}; got != want {
			t.Errorf("%s: a read and a write get %v, want %v", setting, got, want)
		}
	}
}

// Scripts for etcd revoke /* from the guest after they have enabled auth.
func TestRevokingFromAClosedGuest(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	apitest.AddUser(t, m, v2auth.Root, "", "")
	h := httpapi.NewServer(m, httpapi.Config{}).Handler()
	direct(h, "PUT", "/v2/auth/enable", "")
	for _, step := range []struct {
		role, change string
		want         int
	}{
		{"guest", `"revoke":{"kv":{"write":["/*"]}}`, 200},
		{"guest", `"revoke":{"kv":{"read":["/*"],"write":["/*"]}}`, 200},
		{"guest", `"revoke":{"kv":{"read":["/*","/app/*"]}}`, 400},
		{"app", `"permissions":{"kv":{"read":[],"write":[]}}`, 201},
		{"app", `"revoke":{"kv":{"read":["/*"]}}`, 400},
		{"guest", `"grant":{"kv":{"read":["*"]}}`, 200},
		{"guest", `"revoke":{"kv":{"read":["/*"]}}`, 400}, // the keys are still open
	} {
		w := direct(h, "PUT", "/v2/auth/roles/"+step.role, `{"role":"`+step.role+`",`+step.change+`}`, apitest.Basic("root:pw"))
		if w.Code != step.want {
			t.Errorf("%+v: %d %s", step, w.Code, w.Body)
		}
	}
}

// BenchmarkAuth shows what a verified password and a permission add to a GET.
func BenchmarkAuth(b *testing.B) {
	for _, state := range []string{"off", "on"} {
		b.Run(state, func(b *testing.B) {
			m := newMember(b)
			set(m, "/app/a", "value")
			apitest.AddUser(b, m, "app", "/app/*", "")
			if state == "on" {
				apitest.EnableAuth(b, m)
			}
			h, w := httpapi.NewServer(m, httpapi.Config{}).Handler(), discard{http.Header{}}
			r := httptest.NewRequest(http.MethodGet, "/v2/keys/app/a", nil)
			r.SetBasicAuth("app", "pw")
			b.ReportAllocs()
			for b.Loop() {
				clear(w.h)
				h.ServeHTTP(w, r)
			}
		})
	}
}
