package peer

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// Reasons for which a member or one of its messages is rejected. Compare with errors.Is.
var (
	// ErrExpelled means that the member was removed from the cluster.
	ErrExpelled = errors.New("the member was removed from the cluster")
	// ErrReplaced is the ErrExpelled of a member whose place a process without data has taken.
	ErrReplaced = fmt.Errorf("%w, and replaced by a process without data", ErrExpelled)
	// ErrForeignData means that the member's data directory was replaced or rolled back.
	ErrForeignData = errors.New("the data directory is not the one this member is known by")
	// ErrRelayed means that a member has forwarded another member's proposal. This is normal after
	// a leader change, and the proposer sends it again.
	ErrRelayed = errors.New("another member proposes it")
	// ErrOtherCluster means that the two members have different cluster ids or numbers of groups.
	ErrOtherCluster = errors.New("another cluster")
	// ErrOtherFounding means that the two members have the same cluster id, but that their clusters
	// were bootstrapped separately and have different data.
	ErrOtherFounding = errors.New("another founding of the cluster")
	// ErrRecovered is the ErrOtherFounding of a member that was recovered or forced to go on without this one.
	ErrRecovered = fmt.Errorf("%w, begun by a recovery of that member", ErrOtherFounding)
	// ErrTooOld means that a member's binary does not support the cluster's version.
	ErrTooOld = errors.New("the binary is too old for the cluster")
	// ErrNoData means that the process at a member's address has no data, and waits for a cluster.
	ErrNoData = errors.New("it has no data")
)

// rejections maps the HTTP status of a rejected raft connection to its reason.
var rejections = map[int]error{
	http.StatusGone:                ErrExpelled,
	http.StatusConflict:            ErrForeignData,
	http.StatusMisdirectedRequest:  ErrOtherCluster,
	http.StatusUnprocessableEntity: ErrOtherFounding,
	http.StatusUpgradeRequired:     ErrTooOld,
}

// headerReplaced tells ErrReplaced from ErrExpelled. Their status is the same.
const headerReplaced = "X-Witan-Replaced"

// reject responds to an upgrade request with the status for err.
func reject(w http.ResponseWriter, err error) {
	status := http.StatusPreconditionFailed
	for s, reason := range rejections {
		if errors.Is(err, reason) {
			status = s
		}
	}
	if errors.Is(err, ErrReplaced) {
		w.Header().Set(headerReplaced, "1")
	}
	http.Error(w, err.Error(), status)
}

// rejection converts a response written by reject back to an error.
func rejection(resp *http.Response) error {
	if resp.StatusCode == http.StatusServiceUnavailable && Data(resp.Header.Get(headerData)) == DataNone {
		return ErrNoData
	}
	if resp.StatusCode == http.StatusGone && resp.Header.Get(headerReplaced) != "" {
		return ErrReplaced
	}
	if err, ok := rejections[resp.StatusCode]; ok {
		return fmt.Errorf("%w: %s", err, strings.TrimPrefix(reasonOf(resp), err.Error()+": "))
	}
	return unexpectedResponse(resp)
}

// unexpectedResponse returns the error for a status that has no meaning between members.
func unexpectedResponse(resp *http.Response) error {
	reason := reasonOf(resp)
	// The two texts are those of witan's TLS listener and of Go's HTTP server.
	if resp.StatusCode == http.StatusBadRequest && (strings.Contains(reason, "use https://") || strings.Contains(reason, "HTTPS server")) {
		return fmt.Errorf("%w: the URL is http, but the port serves only https", ErrScheme)
	}
	// A client port that is still starting responds with an error of the v2 API, which may quote this very error.
	if resp.StatusCode == http.StatusNotFound || strings.HasPrefix(reason, `{"errorCode":`) {
		return ErrNotPeerPort
	}
	if detail, ok := strings.CutPrefix(reason, ErrProxied.Error()); ok {
		return fmt.Errorf("%w%s", ErrProxied, detail)
	}
	return fmt.Errorf("refused: %s: %s", resp.Status, reason)
}

func reasonOf(resp *http.Response) string {
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1024)) // only for the error message
	return strings.TrimSpace(string(text))
}

// admit checks the member at the other end of a connection.
func (t *Transport) admit(member uint64, c *Claim) error {
	if t.cfg.Admit == nil {
		return nil
	}
	return t.cfg.Admit(member, c)
}

// Recheck closes the connections of members that are no longer admitted.
func (t *Transport) Recheck() {
	t.rechecks.Add(1) // outbound connections check before their next message
	t.mu.Lock()
	defer t.mu.Unlock()
	for in := range t.open {
		if t.admit(in.from, in.claim) != nil {
			in.conn.Close()
		}
	}
}
