package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// memberRequest is the body of a request to add or update a member.
type memberRequest struct {
	PeerURLs []string `json:"peerURLs" validate:"min=1"` // cluster.ParsePeerURLs checks the items
}

// maxMemberBytes is the longest body of a memberRequest.
const maxMemberBytes = 64 << 10

// readPeerURLs returns the peer URLs in the request body, sorted and without duplicates. On failure
// it writes the error response.
func (s *Server) readPeerURLs(w http.ResponseWriter, r *http.Request) (urls cluster.PeerURLs, ok bool) {
	if ct := mediaType(r.Header.Get(reply.HeaderContentType)); ct != "application/json" {
		reply.Message(w, http.StatusUnsupportedMediaType, "Bad Content-Type "+ct+", accept application/json")
		return nil, false
	}
	body := httpserver.ReceivedBody(r)
	if len(body) > maxMemberBytes {
		reply.Message(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("the body is longer than %d bytes", maxMemberBytes))
		return nil, false
	}
	urls, err := s.parsePeerURLs(body)
	if err == nil {
		err = s.config.Guard.CheckPeerURLs(urls)
	}
	if err != nil {
		reply.Message(w, http.StatusBadRequest, err.Error())
		return nil, false
	}
	return urls, true
}

// mediaType returns a Content-Type without its parameters. As in etcd, it is
// lower-cased only if it has parameters.
func mediaType(contentType string) string {
	if before, _, found := strings.Cut(contentType, ";"); found {
		return strings.TrimSpace(strings.ToLower(before))
	}
	return contentType
}

func (s *Server) parsePeerURLs(body []byte) (cluster.PeerURLs, error) {
	var req memberRequest
	var mistyped *json.UnmarshalTypeError
	if err := json.Unmarshal(body, &req); errors.As(err, &mistyped) {
		return nil, fmt.Errorf(`unexpected JSON %s: the body must look like {"peerURLs":["http://HOST:PORT"]}`, mistyped.Value)
	} else if err != nil {
		return nil, err
	}
	for i, u := range req.PeerURLs {
		req.PeerURLs[i] = strings.TrimSpace(u)
	}
	if s.validator.Struct(&req) != nil {
		return nil, errors.New("no valid URLs given")
	}
	return cluster.ParsePeerURLs(req.PeerURLs)
}
