package httpapi

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// Like etcd, the older routes ignore parameters that they do not know. This file makes an exception for dryRun,
// because whoever sends it relies on nothing being changed.

var errNoDryRun = apierror.New(apierror.Invalid,
	`this route has no "dryRun", so nothing was done; only PUT /v2/settings, POST /v2/undo and POST /v3/undo can preview their changes`)

// needsDryRunGuard reports whether a request may change something, and has a handler that knows no dry run.
func needsDryRunGuard(rt *route.Route, method string) bool {
	switch {
	case rt.DryRun, rt == route.NotFound, !rt.Allows(method):
		return false
	case rt.Call != "": // even a GET can write, through a WebSocket
		return route.OfCall(rt.Call).Effect != route.Reads
	}
	return method != http.MethodGet && method != http.MethodHead
}

func rejectDryRun(rt *route.Route, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if formHasDryRun(r.URL.RawQuery) || bodyHasDryRun(rt, r) {
			reply.Reject(w, r, errNoDryRun)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// bodyHasDryRun looks at a body that holds parameters, as a form or as JSON. A body that is a value may say anything.
func bodyHasDryRun(rt *route.Route, r *http.Request) bool {
	body := httpserver.ReceivedBody(r)
	if !bytes.Contains(body, []byte("dry")) && !bytes.Contains(body, []byte("Dry")) { // spares nearly all writes a second parse
		return false
	}
	isForm := rt.Pattern == route.Keys && !httpserver.BoolParameter(r, "raw")
	if !isForm && rt.Call == "" && rt.Write != route.Root && r.Method != http.MethodDelete {
		return false
	}
	if strings.HasPrefix(r.Header.Get(reply.HeaderContentType), "multipart/") { // as from curl -F
		return bytes.Contains(body, []byte(`name="dryRun"`))
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil {
		return formHasDryRun(string(body))
	}
	for name, value := range fields {
		if asksForDryRun(name, string(value)) {
			return true
		}
	}
	return false
}

func formHasDryRun(form string) bool {
	for form != "" {
		var field string
		field, form, _ = strings.Cut(form, "&")
		name, value, _ := strings.Cut(field, "=")
		if name, err := url.QueryUnescape(name); err == nil && asksForDryRun(name, value) {
			return true
		}
	}
	return false
}

// asksForDryRun also knows the spellings of other tools, such as dry-run, and Kubernetes' value All.
func asksForDryRun(name, value string) bool {
	if !strings.EqualFold(name, "dryRun") && !strings.EqualFold(name, "dry-run") && !strings.EqualFold(name, "dry_run") {
		return false
	}
	on, err := strconv.ParseBool(value)
	return on || err != nil
}
