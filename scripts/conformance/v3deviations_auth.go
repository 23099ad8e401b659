package main

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// authRefusal matches the messages of a call that lacks a token or a permission.
var authRefusal = regexp.MustCompile(`"etcdserver: (user name is empty|invalid auth token|permission denied)"`)

// acceptIf lets witan's answer stand for etcd's, if it is the intended one.
func acceptIf(x *exchange, intended bool) bool {
	if intended {
		x.answers[left] = x.answers[right]
	}
	return intended
}

func acceptPublicAnswer(x *exchange) bool {
	r, refusal := x.reqs[left], authRefusal.Find(x.answers[left].body)
	public := slices.Contains([]string{"/v3/cluster/member/list", "/v3/maintenance/status", "/v3/auth/status"}, r.path()) ||
		r.path() == "/v3/maintenance/alarm" && !strings.Contains(r.body, "ACTIVATE")
	return acceptIf(x, public && refusal != nil && bytes.HasPrefix(x.answers[right].body, []byte(`{"header"`)))
}

// malformed matches the refusals that etcd makes before it looks at the caller.
var malformed = regexp.MustCompile(`duplicate key given|invalid sort option|(key is not|value is|lease is) provided|RangeStream does not support`)

func acceptEarlyRefusal(x *exchange) bool {
	early := malformed.Match(x.answers[left].body)
	if messages, _ := decodeRequest(x.reqs[left]); x.reqs[left].path() == pathTxn && len(messages) == 1 {
		blank := slices.ContainsFunc(operations(messages[0].(*pb.TxnRequest)), func(op *pb.RequestOp) bool { return op.GetRequest() == nil })
		early = early || blank || !strings.Contains(x.reqs[left].body, `"key"`)
	}
	return acceptIf(x, early && !authRefusal.Match(x.answers[left].body) && authRefusal.Match(x.answers[right].body))
}

func acceptCodeOfLock(x *exchange) bool {
	path, refusal := x.reqs[left].path(), authRefusal.Find(x.answers[left].body)
	queued := strings.HasPrefix(path, "/v3/lock/") || strings.HasPrefix(path, "/v3/election/")
	return acceptIf(x, queued && refusal != nil && bytes.Contains(x.answers[right].body, refusal) &&
		x.answers[right].status < http.StatusInternalServerError)
}

func acceptRefusalOfPassword(x *exchange) bool {
	return acceptIf(x, bytes.Contains(x.answers[left].body, []byte("bcrypt: password length exceeds")) &&
		bytes.Contains(x.answers[right].body, []byte("longer than 72 bytes")))
}
