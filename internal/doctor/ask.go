// Package doctor asks every member of a cluster how it is, and says what looks wrong.
//
// All that it knows comes from routes of the client port that need no user. witanctl asks them from
// outside. For GET /v2/cluster each member asks itself, and hands the responses to the one that reports.
package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
)

// Asker puts questions to members. Its methods are called concurrently.
type Asker interface {
	// Endpoints returns the places at which a member may respond, the likeliest first.
	Endpoints(m Identity) []string
	// Ask sends one request. A response of any status is no error.
	Ask(ctx context.Context, endpoint string, q Question) (Response, error)
}

// ErrStarting is how an Asker says that a member runs, but takes no questions yet.
var ErrStarting = errors.New("it is starting")

// Question is a GET.
type Question struct {
	Path    string
	AsGuest bool // the response depends on the caller, who must not count as a user
}

// Response is the response to a Question.
type Response struct {
	Status int         `json:"status"`
	Header http.Header `json:"header"`
	Body   []byte      `json:"body"`
}

// decode reports whether the response is a success whose JSON fits into v.
func (a Response) decode(v any) bool {
	return a.Status == http.StatusOK && json.Unmarshal(a.Body, v) == nil
}

// The questions. Collect must answer each of them.
var (
	selfStats  = Question{Path: "/v2/stats/self"}
	groupStats = Question{Path: "/v2/stats/groups"}
	metrics    = Question{Path: "/metrics"}
	version    = Question{Path: "/version"}
	readyz     = Question{Path: "/readyz?verbose"}
	whoAmI     = Question{Path: "/v2/auth/whoami", AsGuest: true}
	v3WhoAmI   = Question{Path: "/v3/auth/whoami", AsGuest: true} // unlike /v3/auth/status, no flag turns it off
)

// missingKey reads a key that does not exist. A guest hears that only from an API whose keys are open.
func missingKey(api string) Question {
	return Question{Path: "/" + api + "/keys/_witanctl-doctor", AsGuest: true}
}
