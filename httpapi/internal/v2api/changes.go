package v2api

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/queryvalue"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store"
)

// defaultRows is the length of a page of /v2/changes.
const defaultRows = 100

// The body of /v2/changes; see ChangePage in the OpenAPI document.
type (
	changePage struct {
		Changes   []changeRow `json:"changes"`
		Next      uint64      `json:"next,omitempty"`
		Since     uint64      `json:"since"`
		SinceTime time.Time   `json:"sinceTime,omitzero"`
		Busy      []string    `json:"busy,omitempty"`
	}
	changeRow struct {
		Index      uint64       `json:"index"`
		FirstIndex uint64       `json:"firstIndex"`
		Time       time.Time    `json:"time,omitzero"`
		User       string       `json:"user,omitempty"`
		Keys       []changedKey `json:"keys"`
		Incomplete bool         `json:"incomplete,omitempty"`
	}
	changedKey struct {
		Key    string    `json:"key"`
		Action string    `json:"action"`
		Old    *keyState `json:"old,omitempty"`
		New    *keyState `json:"new,omitempty"`
	}
	keyState struct {
		Value   *string `json:"value,omitempty"`
		Dir     bool    `json:"dir,omitempty"`
		Expires bool    `json:"expires,omitempty"`
		Unknown bool    `json:"unknown,omitempty"`
	}
)

// handleChanges responds with one page of the changes at and below a key, newest first.
func (s *Server) handleChanges(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveChanges(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveChanges(w http.ResponseWriter, r *http.Request) error {
	q := queryvalue.NewStrict(r.URL.RawQuery)
	read := cluster.Read{Key: store.ParseKey(route.Rest(r)), Quorum: q.Bool("quorum"), Changes: &changelist.Query{
		Before: q.Number("after", math.MaxInt64), Index: q.Number("index", math.MaxInt64),
		Limit: int(cmp.Or(q.Number("limit", maxLimit), defaultRows)), All: q.Bool("all"),
	}}
	format := changeFormat{values: q.Bool("values"), base64: q.Choice("encoding", "base64") != ""}
	if err := q.Err(); err != nil {
		return reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	share := s.config.Memory.Share()
	defer share.Close()
	if !share.Take(streamBytes) {
		return budget.ErrExhausted
	}
	defer clientconn.CancelOnDisconnect(r)()
	result, err := s.backend.Get(r.Context(), read)
	if err != nil {
		return err
	}
	if result.Changes == nil {
		return reply.NewV2Error(apierror.V2InvalidField, "this server's backend lists no changes")
	}
	body, err := json.Marshal(format.page(result.Changes))
	if err != nil {
		return err
	}
	share.Force(len(body))
	if next := result.Changes.Next; next != 0 {
		query, after := r.URL.Query(), strconv.FormatUint(next, 10)
		query.Set("after", after)
		setNextPage(w.Header(), r, route.Changes+read.Key.String(), query.Encode(), after)
	}
	writeResponse(w, r, http.StatusOK, result, append(body, '\n'))
	return nil
}

// changeFormat says whether a page shows values, and how.
type changeFormat struct{ values, base64 bool }

func (f changeFormat) page(p *changelist.Page) changePage {
	page := changePage{Changes: []changeRow{}, Next: p.Next, Since: p.Since, SinceTime: timeOrZero(p.SinceTime), Busy: p.Busy}
	for _, r := range p.Rows {
		row := changeRow{Index: r.Index, FirstIndex: r.First, Time: timeOrZero(r.Time), User: r.User, Incomplete: r.Incomplete}
		for _, e := range r.Edits {
			row.Keys = append(row.Keys, changedKey{Key: e.Key, Action: e.Action(), Old: f.state(e.Old), New: f.state(e.New)})
		}
		page.Changes = append(page.Changes, row)
	}
	return page
}

func (f changeFormat) state(s *changelist.State) *keyState {
	if s == nil {
		return nil
	}
	state := &keyState{Dir: s.Dir, Expires: s.Expires, Unknown: s.Unknown}
	if f.values && !s.Dir && !s.Unknown {
		if state.Value = &s.Value; f.base64 {
			state.Value = new(base64.StdEncoding.EncodeToString([]byte(s.Value)))
		}
	}
	return state
}

func timeOrZero(unixMilli int64) time.Time {
	if unixMilli == 0 {
		return time.Time{}
	}
	return time.UnixMilli(unixMilli).UTC()
}
