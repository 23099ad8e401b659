package output

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Range returns the Result of a read.
func Range(r *pb.RangeResponse) Result {
	return Result{
		Message: r,
		Simple:  func(p *Printer) { p.pairs(r.Kvs...) },
		Fields: func(p *Printer) {
			p.Header(r.Header)
			p.pairFields("", r.Kvs...)
			p.Field("More", r.More)
			p.Field("Count", r.Count)
		},
	}
}

// Put returns the Result of a put.
func Put(r *pb.PutResponse) Result {
	return Result{
		Message: r,
		Simple: func(p *Printer) {
			p.Linef("OK")
			p.pairs(r.PrevKv)
		},
		Fields: func(p *Printer) {
			p.Header(r.Header)
			p.pairFields("Prev", r.PrevKv)
		},
	}
}

// Delete returns the Result of a deletion.
func Delete(r *pb.DeleteRangeResponse) Result {
	return Result{
		Message: r,
		Simple: func(p *Printer) {
			p.Linef("%d", r.Deleted)
			p.pairs(r.PrevKvs...)
		},
		Fields: func(p *Printer) {
			p.Header(r.Header)
			p.Field("Deleted", r.Deleted)
			p.pairFields("Prev", r.PrevKvs...)
		},
	}
}

// Txn returns the Result of a transaction that has no inner one.
func Txn(r *pb.TxnResponse) Result {
	var parts []Result
	for _, op := range r.Responses {
		switch op := op.Response.(type) {
		case *pb.ResponseOp_ResponseRange:
			parts = append(parts, Range(op.ResponseRange))
		case *pb.ResponseOp_ResponsePut:
			parts = append(parts, Put(op.ResponsePut))
		case *pb.ResponseOp_ResponseDeleteRange:
			parts = append(parts, Delete(op.ResponseDeleteRange))
		}
	}
	return Result{
		Message: r,
		Simple: func(p *Printer) {
			p.Linef("%s", map[bool]string{true: "SUCCESS", false: "FAILURE"}[r.Succeeded])
			for _, part := range parts {
				p.Linef("")
				part.Simple(p)
			}
		},
		Fields: func(p *Printer) {
			p.Header(r.Header)
			p.Field("Succeeded", r.Succeeded)
			for _, part := range parts {
				part.Fields(p)
			}
		},
	}
}

// Watch returns the Result of one message of a watch.
func Watch(r *clientv3.WatchResponse) Result {
	return Result{
		Message: &pb.WatchResponse{Header: r.Header, Events: r.Events, CompactRevision: r.CompactRevision, Canceled: r.Canceled, Created: r.Created},
		JSON:    r,
		Simple: func(p *Printer) {
			for _, event := range r.Events {
				p.Linef("%s", event.Type)
				p.pairs(event.PrevKv, event.Kv)
			}
		},
		Fields: func(p *Printer) {
			p.Header(r.Header)
			for _, event := range r.Events {
				p.Field("Type", event.Type)
				p.pairFields("Prev", event.PrevKv)
				p.pairFields("", event.Kv)
			}
		},
	}
}

// pairs prints a line with the key and one with the value of each pair that is not nil.
func (p *Printer) pairs(pairs ...*mvccpb.KeyValue) {
	for _, kv := range pairs {
		if kv != nil {
			p.Linef("%s\n%s", p.Name(p.Data(kv.Key)), p.Data(kv.Value))
		}
	}
}

func (p *Printer) pairFields(prefix string, pairs ...*mvccpb.KeyValue) {
	for _, kv := range pairs {
		if kv == nil {
			continue
		}
		p.Field(prefix+"Key", kv.Key)
		p.Field(prefix+"CreateRevision", kv.CreateRevision)
		p.Field(prefix+"ModRevision", kv.ModRevision)
		p.Field(prefix+"Version", kv.Version)
		p.Field(prefix+"Value", kv.Value)
		p.Lease(prefix+"Lease", kv.Lease)
	}
}
