package peer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/formats"
)

// Cluster holds the bootstrap parameters of a cluster, which a joining member needs.
type Cluster struct {
	ID         uint64    `json:"id,string"`
	Groups     int       `json:"groups"`
	FirstIndex uint64    `json:"firstIndex"`
	Founders   []Founder `json:"founders"` // the initial members
	Removed    []uint64  `json:"removed,omitempty"`
	Seed       string    `json:"seed,omitempty"`
	Ancestors  []uint64  `json:"ancestors,omitempty"` // the bootstraps that it was recovered from
	// FirstVersion is the cluster version with which the meta group's log begins; 0 means 1.
	FirstVersion int `json:"firstVersion,omitempty"`
	// Inherited are the kinds of the added groups with which that log begins.
	Inherited []string `json:"inherited,omitempty"`
	// ClaimsV3 says that the cluster which the Seed came from named etcd 3 in /version.
	ClaimsV3 bool `json:"claimsV3,omitempty"`
}

// Founder is one of the members a cluster began with.
type Founder struct {
	ID       uint64   `json:"id,string"`
	Name     string   `json:"name"`
	PeerURLs []string `json:"peerURLs"`
}

// JoinRequest is sent by a process without data that wants to be the member
// with the given peer URLs.
type JoinRequest struct {
	PeerURLs []string `json:"peerURLs"`
	Instance uint64   `json:"instance,string"`   // of its data directory
	Add      bool     `json:"add,omitempty"`     // add the member if there is none
	Replace  bool     `json:"replace,omitempty"` // replace the member if it has lost its data
	// SharesToken says that the process and the cluster have the same token, and that it is not the default. The
	// process finds that out, because a member that was added later may not know the token.
	SharesToken bool `json:"sharesToken,omitempty"`
	// Nonce, unless it is 0, is the member id that the process shows on its WaitingServer. The cluster
	// then changes nothing until it has found that process at PeerURLs.
	Nonce uint64 `json:"nonce,omitempty,string"`
	// Supported is the newest cluster version that its binary knows. Dialer.Join fills it in.
	Supported int `json:"supported,omitempty"`
	// Name is the name of the process.
	Name string `json:"name,omitempty"`
	// Cluster and Founding repeat the Description of the cluster that the process has chosen, because the next
	// connection to the same URL may lead to another.
	Cluster  string `json:"cluster,omitempty"`
	Founding uint64 `json:"founding,omitempty,string"`
}

// JoinResponse tells an accepted process its member id and its cluster.
type JoinResponse struct {
	Member  uint64   `json:"member,string"`
	Cluster Cluster  `json:"cluster"`
	Members []Member `json:"members"`
	Version int      `json:"version,omitempty"` // of the cluster; 0 means 1
}

// RefusedError is a final rejection of a request to join or for a store. Retrying does not help.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return e.Reason }

// joinTimeout limits a join, which may need a removal and then an addition in all groups.
const joinTimeout = 30 * time.Second

// Join asks the member at a URL to accept this process as a member. The error is a *RefusedError if
// retrying would not help.
func (d Dialer) Join(ctx context.Context, peerURL string, j JoinRequest) (JoinResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	j.Supported = cmp.Or(j.Supported, formats.Cluster)
	body, err := json.Marshal(j)
	if err != nil {
		return JoinResponse{}, fmt.Errorf("peer: %w", err)
	}
	resp, err := d.do(ctx, http.MethodPost, peerURL, "/join", bytes.NewReader(body))
	if err != nil {
		return JoinResponse{}, fmt.Errorf("peer: %w", err)
	}
	defer resp.Body.Close()
	answer := http.MaxBytesReader(nil, resp.Body, maxResponse)
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(answer) // only for the error message
		reason := strings.TrimSpace(string(text))
		if resp.StatusCode == http.StatusConflict {
			return JoinResponse{}, &RefusedError{reason}
		}
		return JoinResponse{}, fmt.Errorf("peer: join at %s: %s: %s", peerURL, resp.Status, reason)
	}
	var a JoinResponse
	if err := json.NewDecoder(answer).Decode(&a); err != nil {
		return JoinResponse{}, fmt.Errorf("peer: join at %s: %w", peerURL, err)
	}
	return a, nil
}

// serveJoin responds to POST /join: 409 when asking again would not help, 503 when it may.
func serveJoin(join func(context.Context, JoinRequest) (JoinResponse, error)) http.HandlerFunc {
	slots := make(semaphore, maxConcurrent)
	return func(w http.ResponseWriter, r *http.Request) {
		body, ok := readBody(w, r)
		if !ok {
			return
		}
		release, ok := slots.acquire(w, r)
		if !ok {
			return
		}
		defer release()
		var j JoinRequest
		if err := json.Unmarshal(body, &j); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), joinTimeout)
		defer cancel()
		a, err := join(ctx, j)
		if rejected := new(RefusedError); errors.As(err, &rejected) {
			http.Error(w, rejected.Reason, http.StatusConflict)
			return
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		writeJSON(w, a)
	}
}
