package main

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// authRejection matches the messages of a call that lacks a token or a permission.
var authRejection = regexp.MustCompile(`"etcdserver: (user name is empty|invalid auth token|permission denied)"`)

// acceptIf lets witan's response stand for etcd's, if it is the intended one.
func acceptIf(x *exchange, intended bool) bool {
	if intended {
		x.responses[left] = x.responses[right]
	}
	return intended
}

func acceptPublicResponse(x *exchange) bool {
	r, rejection := x.reqs[left], authRejection.Find(x.responses[left].body)
	public := slices.Contains([]string{"/v3/cluster/member/list", "/v3/maintenance/status", "/v3/auth/status"}, r.path()) ||
		r.path() == "/v3/maintenance/alarm" && !strings.Contains(r.body, "ACTIVATE")
	return acceptIf(x, public && rejection != nil && bytes.HasPrefix(x.responses[right].body, []byte(`{"header"`)))
}

// malformed matches the rejections that etcd makes before it looks at the caller.
var malformed = regexp.MustCompile(`duplicate key given|invalid sort option|(key is not|value is|lease is) provided|RangeStream does not support`)

func acceptEarlyRejection(x *exchange) bool {
	early := malformed.Match(x.responses[left].body)
	if messages, _ := decodeRequest(x.reqs[left]); x.reqs[left].path() == pathTxn && len(messages) == 1 {
		blank := slices.ContainsFunc(operations(messages[0].(*pb.TxnRequest)), func(op *pb.RequestOp) bool { return op.GetRequest() == nil })
		early = early || blank || !strings.Contains(x.reqs[left].body, `"key"`)
	}
	return acceptIf(x, early && !authRejection.Match(x.responses[left].body) && authRejection.Match(x.responses[right].body))
}

func acceptCodeOfLock(x *exchange) bool {
	path, rejection := x.reqs[left].path(), authRejection.Find(x.responses[left].body)
	queued := strings.HasPrefix(path, "/v3/lock/") || strings.HasPrefix(path, "/v3/election/")
	return acceptIf(x, queued && rejection != nil && bytes.Contains(x.responses[right].body, rejection) &&
		x.responses[right].status < http.StatusInternalServerError)
}

func acceptRejectionOfPassword(x *exchange) bool {
	return acceptIf(x, bytes.Contains(x.responses[left].body, []byte("bcrypt: password length exceeds")) &&
		bytes.Contains(x.responses[right].body, []byte("longer than 72 bytes")))
}
