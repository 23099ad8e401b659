package clusterreport

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/witan-kv/witan/internal/doctor"
)

// collect returns this member's doctor.Responses as JSON. It calls the handlers without a connection,
// as a guest, so it learns only what everybody may ask.
func (s *Server) collect() []byte {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	responses := doctor.Collect(func(q doctor.Question) doctor.Response {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, q.Path, http.NoBody)
		if err != nil {
			return doctor.Response{Status: http.StatusBadRequest}
		}
		return record(s.config.Local, r)
	})
	text, _ := json.Marshal(responses) // numbers, strings and bytes cannot fail
	return text
}

// record returns the response of h to r. Of the headers it keeps Date, by which clocks are compared.
// A handler may abort with a panic, which here no http.Server catches.
func record(h http.Handler, r *http.Request) (resp doctor.Response) {
	defer func() {
		if recover() != nil {
			resp = doctor.Response{Status: http.StatusInternalServerError}
		}
	}()
	w := &recorder{header: http.Header{}}
	h.ServeHTTP(w, r)
	date := http.Header{"Date": {time.Now().UTC().Format(http.TimeFormat)}}
	return doctor.Response{Status: cmp.Or(w.status, http.StatusOK), Header: date, Body: w.body.Bytes()}
}

// recorder is a ResponseWriter into memory. That of httptest would link package testing into the server.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *recorder) Header() http.Header         { return w.header }
func (w *recorder) WriteHeader(status int)      { w.status = cmp.Or(w.status, status) }
func (w *recorder) Write(p []byte) (int, error) { return w.body.Write(p) }
