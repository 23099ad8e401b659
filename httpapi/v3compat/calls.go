package v3compat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// call is one gRPC call. The field numbers below are those of etcd's rpc.proto.
type call struct {
	request *http.Request
	v2      http.Handler
}

func (c call) respond() (message, *status) {
	switch c.request.URL.Path {
	case "/etcdserverpb.Cluster/MemberList":
		return c.memberList()
	case "/etcdserverpb.Maintenance/Status":
		return c.endpointStatus()
	case "/etcdserverpb.KV/Range": // "endpoint health" reads the key "health"
		return c.healthIf(message{}.strings(1, "health"))
	case "/etcdserverpb.Maintenance/Alarm": // and, since 3.5, lists the alarms
		return c.healthIf(message{})
	}
	return nil, unimplemented()
}

// healthIf responds with an empty result if the request is exactly want and the
// member is healthy. Any other request gets the hint: an empty result would
// look like lost data.
func (c call) healthIf(want message) (message, *status) {
	if got, err := readMessage(c.request.Body); err != nil || !bytes.Equal(got, want) {
		return nil, unimplemented()
	}
	if _, failure := c.get("/health", new(struct{})); failure != nil {
		return nil, failure
	}
	return message{}.nested(1, nil), nil
}

func (c call) memberList() (message, *status) {
	var list struct {
		Members []struct {
			ID, Name             string
			PeerURLs, ClientURLs []string
		}
	}
	clusterID, failure := c.get("/v2/members", &list)
	reply := message{}.nested(1, message{}.uint(1, clusterID))
	for _, m := range list.Members {
		reply = reply.nested(2, message{}.uint(1, parseID(m.ID)).strings(2, m.Name).strings(3, m.PeerURLs...).strings(4, m.ClientURLs...))
	}
	return reply, failure
}

// endpointStatus reports the raft position of the first key group, whose
// leader is the one that v2 shows.
func (c call) endpointStatus() (message, *status) {
	var s struct { // the fields that we need of four responses
		ID, EtcdServer string
		ClosedIndex    uint64
		Groups         []struct {
			Leader                      string
			Term, RaftIndex, StoreBytes uint64
		}
	}
	var clusterID, size uint64
	for _, path := range []string{"/v2/members", "/version", "/v2/stats/self", "/v2/stats/groups"} {
		id, failure := c.get(path, &s)
		if failure != nil {
			return nil, failure
		}
		clusterID = cmp.Or(clusterID, id)
	}
	if len(s.Groups) == 0 {
		return nil, &status{codeUnavailable, "the member reports no key group"}
	}
	for _, g := range s.Groups {
		size += g.StoreBytes
	}
	g := s.Groups[0]
	header := message{}.uint(1, clusterID).uint(2, parseID(s.ID)).uint(3, s.ClosedIndex).uint(4, g.Term)
	return message{}.nested(1, header).strings(2, s.EtcdServer).uint(3, size).uint(4, parseID(g.Leader)).
		uint(5, g.RaftIndex).uint(6, g.Term).uint(7, g.RaftIndex).uint(9, size), nil
}

// get asks the v2 handler for path, as the same client, and decodes the response
// into v. clusterID is 0 if the response does not have it.
func (c call) get(path string, v any) (clusterID uint64, failure *status) {
	r := &http.Request{
		Method: http.MethodGet, URL: &url.URL{Path: path}, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: http.Header{}, Body: http.NoBody, Host: c.request.Host, RemoteAddr: c.request.RemoteAddr, TLS: c.request.TLS,
	}
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	c.v2.ServeHTTP(w, r.WithContext(c.request.Context()))
	if w.status == http.StatusOK && json.Unmarshal(w.Bytes(), v) == nil {
		return parseID(w.header.Get("X-Etcd-Cluster-Id")), nil
	}
	failure = &status{codeUnavailable, fmt.Sprintf("GET %s: %d %.300s", path, w.status, bytes.TrimSpace(w.Bytes()))}
	if w.status == http.StatusUnauthorized || w.status == http.StatusForbidden {
		failure.code = codePermissionDenied
	}
	return 0, failure
}

// parseID reads a hexadecimal id. An empty one is 0, which means "unknown" in v3.
func parseID(hex string) uint64 {
	id, _ := strconv.ParseUint(hex, 16, 64)
	return id
}

// recorder is an http.ResponseWriter that keeps the response in memory.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
}

func (r *recorder) Header() http.Header    { return r.header }
func (r *recorder) WriteHeader(status int) { r.status = status }
