package gateway

import (
	"bytes"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file tells reads from writes. Whatever cannot be understood counts as a write.

// maxObjects is the most JSON objects in a request that is decoded, each of which takes memory.
const maxObjects = 1 << 16

func errReadOnly(what string) *apierror.Error {
	return apierror.Newf(apierror.Unimplemented, "this gateway is for reading only (--proxy readonly): send %s to a member", what)
}

// checkReadOnly returns why a read-only gateway rejects r, or nil. The JSON API posts its reads too.
func checkReadOnly(r *http.Request) *apierror.Error {
	method := route.Of(r).Call
	if method == "" {
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			return nil
		}
		return errReadOnly("a " + r.Method)
	}
	if effect := route.OfCall(method).Effect; effect == route.Reads || effect == route.ByRequest && jsonOnlyReads(method, httpserver.ReceivedBody(r)) {
		return nil
	}
	return errReadOnly("this call")
}

// onlyReads reports whether an encoded request for a method with route.ByRequest changes nothing.
func onlyReads(method string, request []byte) bool {
	switch method {
	case pb.KV_Txn_FullMethodName:
		return !grpcserver.ScanTxn(request).Writes
	case pb.Maintenance_Alarm_FullMethodName:
		var alarm pb.AlarmRequest
		return proto.Unmarshal(request, &alarm) == nil && alarm.Action == pb.AlarmRequest_GET
	}
	return false
}

func jsonOnlyReads(method string, text []byte) bool {
	var request proto.Message = &pb.TxnRequest{}
	if method == pb.Maintenance_Alarm_FullMethodName {
		request = &pb.AlarmRequest{}
	}
	if len(bytes.TrimSpace(text)) > 0 &&
		(bytes.Count(text, []byte("{")) > maxObjects || protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, request) != nil) {
		return false
	}
	encoded, err := proto.Marshal(request)
	return err == nil && onlyReads(method, encoded)
}
