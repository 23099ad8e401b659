package grpcserver

import (
	"encoding/binary"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"
)

// This file encodes the responses that carry a watch's events. One write may cause thousands of them.
// Written out like this, an event costs little more than a copy of its bytes, so no encoded form has to
// be kept for the watchers to share. The result is that of proto.Marshal.

// carriesEvents reports whether r has events, and no field that appendEvents leaves out.
func carriesEvents(r *pb.WatchResponse) bool {
	return len(r.Events) > 0 && r.Header != nil && !r.Created && !r.Canceled && r.CompactRevision == 0 && r.CancelReason == ""
}

func eventsSize(r *pb.WatchResponse) int {
	size := nestedSize(headerSize(r.Header)) + numberSize(r.WatchId)
	if r.Fragment {
		size += numberSize(int64(1))
	}
	for _, e := range r.Events {
		size += nestedSize(eventSize(e))
	}
	return size
}

func appendEvents(b []byte, r *pb.WatchResponse) []byte {
	h := r.Header
	b = appendLength(b, 1, headerSize(h))
	b = appendNumber(b, 1, h.ClusterId)
	b = appendNumber(b, 2, h.MemberId)
	b = appendNumber(b, 3, h.Revision)
	b = appendNumber(b, 4, h.RaftTerm)
	b = appendNumber(b, 2, r.WatchId)
	if r.Fragment {
		b = appendNumber(b, 7, int64(1))
	}
	for _, e := range r.Events {
		b = appendLength(b, 11, eventSize(e))
		b = appendNumber(b, 1, e.Type)
		b = appendKeyValue(b, 2, e.Kv)
		b = appendKeyValue(b, 3, e.PrevKv)
	}
	return b
}

func headerSize(h *pb.ResponseHeader) int {
	return numberSize(h.ClusterId) + numberSize(h.MemberId) + numberSize(h.Revision) + numberSize(h.RaftTerm)
}

func eventSize(e *mvccpb.Event) int {
	size := numberSize(e.Type)
	if e.Kv != nil {
		size += nestedSize(keyValueSize(e.Kv))
	}
	if e.PrevKv != nil {
		size += nestedSize(keyValueSize(e.PrevKv))
	}
	return size
}

func keyValueSize(kv *mvccpb.KeyValue) int {
	return bytesSize(kv.Key) + numberSize(kv.CreateRevision) + numberSize(kv.ModRevision) + numberSize(kv.Version) +
		bytesSize(kv.Value) + numberSize(kv.Lease)
}

func appendKeyValue(b []byte, field byte, kv *mvccpb.KeyValue) []byte {
	if kv == nil {
		return b
	}
	b = appendLength(b, field, keyValueSize(kv))
	b = appendBytes(b, 1, kv.Key)
	b = appendNumber(b, 2, kv.CreateRevision)
	b = appendNumber(b, 3, kv.ModRevision)
	b = appendNumber(b, 4, kv.Version)
	b = appendBytes(b, 5, kv.Value)
	return appendNumber(b, 6, kv.Lease)
}

// The functions below handle one field. Its number is below 16, so its tag is one byte. A zero value is
// left out.

type number interface{ ~int32 | ~int64 | ~uint64 }

func numberSize[N number](n N) int {
	if n == 0 {
		return 0
	}
	return 1 + protowire.SizeVarint(uint64(n))
}

func appendNumber[N number](b []byte, field byte, n N) []byte {
	if n == 0 {
		return b
	}
	return binary.AppendUvarint(append(b, field<<3|byte(protowire.VarintType)), uint64(n))
}

func nestedSize(length int) int { return 1 + protowire.SizeBytes(length) }

func appendLength(b []byte, field byte, length int) []byte {
	return binary.AppendUvarint(append(b, field<<3|byte(protowire.BytesType)), uint64(length))
}

func bytesSize(v []byte) int {
	if len(v) == 0 {
		return 0
	}
	return nestedSize(len(v))
}

func appendBytes(b []byte, field byte, v []byte) []byte {
	if len(v) == 0 {
		return b
	}
	return append(appendLength(b, field, len(v)), v...)
}
