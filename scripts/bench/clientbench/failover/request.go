package failover

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// request is what a trap knows about a request.
type request struct {
	text        string // it contains the key, the name, or the ID of the lease
	isWrite     bool
	isKeepAlive bool // of a v3 lease
}

func (r request) names(name string) bool { return strings.Contains(r.text, name) }

func describe(req *http.Request) (request, error) {
	switch req.URL.Path {
	case pb.KV_Range_FullMethodName, pb.KV_Put_FullMethodName:
		message, err := peekMessage(req)
		return request{text: string(message), isWrite: req.URL.Path == pb.KV_Put_FullMethodName}, err
	case pb.Lease_LeaseKeepAlive_FullMethodName:
		message, err := peekMessage(req)
		if err != nil {
			return request{}, err
		}
		var renewal pb.LeaseKeepAliveRequest
		err = proto.Unmarshal(message, &renewal)
		return request{text: leaseName(renewal.ID), isWrite: true, isKeepAlive: true}, err
	}
	return request{text: req.URL.Path, isWrite: req.Method == http.MethodPut}, nil
}

// leaseName returns the ID of a lease as witanctl accepts it.
func leaseName(id int64) string { return fmt.Sprintf("%016x", id) }

// peekMessage returns the first message of a gRPC call, and leaves it in the body.
func peekMessage(req *http.Request) ([]byte, error) {
	var consumed bytes.Buffer
	source := io.TeeReader(req.Body, &consumed)
	var prefix [5]byte // a flag for compression, and the length
	if _, err := io.ReadFull(source, prefix[:]); err != nil {
		return nil, err
	}
	message := make([]byte, binary.BigEndian.Uint32(prefix[1:]))
	_, err := io.ReadFull(source, message)
	req.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&consumed, req.Body), req.Body}
	return message, err
}
