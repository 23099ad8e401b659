// Package undoapi has what the routes for changes and undo share between v2 and v3: their parameters, their JSON, and
// the loop that carries out a plan of package undo. Each API supplies its keys as a Keyspace.
package undoapi

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

const (
	defaultRows = 100
	maxRows     = 10_000
	// maxSpans bounds the work of a request, because each item of a list may need a search of its own.
	maxSpans = 1000
)

// ParseChanges reads the parameters of a list of changes. The caller checks q.Err.
func ParseChanges(q *rest.StrictQuery) (changelist.Query, Format) {
	query := changelist.Query{
		Before: q.Number("after", math.MaxInt64),
		Index:  q.Number("index", math.MaxInt64),
		Limit:  int(cmp.Or(q.Number("limit", maxRows), defaultRows)),
		All:    q.Bool("all"),
	}
	query.Expiring = query.Index != 0
	return query, Format{Values: q.Bool("values"), base64: q.Choice("encoding", "base64") != ""}
}

// Params are the parameters of an undo.
type Params struct {
	undo.Request
	dryRun, skipChanged bool
	partial             bool
	limit               int // of each list in the response
	format              Format
}

// Parse reads the remaining parameters of an undo. Its error is the client's mistake.
func Parse(r *http.Request, q *rest.StrictQuery, layout undo.Layout, root string) (Params, error) {
	index := q.Text("index")
	selection, valid := undo.ParseSelection(index)
	p := Params{
		Request:     undo.Request{Layout: layout, Root: root, Selection: selection, DeleteAdded: q.Bool("deleteAdded")},
		dryRun:      q.Bool("dryRun"),
		skipChanged: q.Bool("skipChanged"),
		partial:     q.Bool("partial"),
		limit:       int(cmp.Or(q.Number("limit", math.MaxInt32), math.MaxInt32)),
		format:      Format{Values: !q.Bool("keysOnly"), base64: q.Choice("encoding", "base64") != ""},
	}
	if layout == undo.V2 {
		p.WithoutTTL = q.Bool("withoutTTL")
	}
	switch {
	case len(httpserver.ReceivedBody(r)) > 0: // ignoring a dryRun in it would make real changes
		return p, errors.New("this route takes no body; put the parameters into the query string")
	case q.Err() != nil:
		return p, q.Err()
	case index == "0":
		return p, errors.New(`"index" is 0, which a request returns if it has written nothing, so there is nothing to undo`)
	case !valid:
		return p, fmt.Errorf(`"index" must name a change from %s: use %s`, p.changesRoute(), undo.SelectionForms)
	case len(selection) > maxSpans:
		return p, fmt.Errorf(`"index" lists more than %d items; use a range, or witanctl undo`, maxSpans)
	}
	return p, nil
}

// Audit describes the request for the audit log.
func (p *Params) Audit() *audit.Change {
	change := &audit.Change{Op: "undo", Name: access.Clip(p.Selection.String())}
	if p.dryRun {
		change.Op = "undoDryRun"
	}
	return change
}

func (p *Params) api() string {
	if p.Layout == undo.V3 {
		return "/v3"
	}
	return "/v2"
}

func (p *Params) changesRoute() string { return "GET " + p.api() + "/changes" }
