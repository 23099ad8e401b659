package flat

import (
	"encoding/binary"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/store/internal/wire"
)

// alarmSet is the raised alarms in ascending order: for each its type (4 bytes) and its member (8 bytes).
// It is a string so that the head stays comparable.
type alarmSet string

const (
	alarmBytes = 12
	maxAlarms  = 256 // every checkpoint has them all
)

var errTooManyAlarms = status.Errorf(codes.ResourceExhausted, "etcdserver: too many alarms (the limit is %d)", maxAlarms)

func (set alarmSet) list() (alarms []string) {
	for ; set != ""; set = set[alarmBytes:] {
		alarms = append(alarms, string(set[:alarmBytes]))
	}
	return alarms
}

// alarm raises or clears an alarm. The store only records alarms; proposers act on them.
func (tx *txn) alarm(r *pb.AlarmRequest) error {
	alarm := string(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, uint32(r.Alarm)), r.MemberID))
	alarms := tx.head.alarms.list()
	switch i, raised := slices.BinarySearch(alarms, alarm); {
	case r.Action == pb.AlarmRequest_DEACTIVATE && raised:
		alarms = slices.Delete(alarms, i, i+1)
	case r.Action != pb.AlarmRequest_ACTIVATE || raised || r.Alarm == pb.AlarmType_NONE:
	case len(alarms) == maxAlarms:
		return errTooManyAlarms
	default:
		alarms = slices.Insert(alarms, i, alarm)
	}
	tx.next.alarms = alarmSet(strings.Join(alarms, ""))
	m := version(string(tx.next.alarms), 0, "")
	tx.next.Hash = tx.store.digest.Version(tx.next.Hash, &m)
	return nil
}

// Alarms returns the raised alarms, by type and member. It reads no disk.
func (s *Store) Alarms() (alarms []*pb.AlarmMember) {
	for _, a := range s.engine.Head().alarms.list() {
		alarms = append(alarms, &pb.AlarmMember{Alarm: pb.AlarmType(wire.BigEndian(a[:4])), MemberID: wire.BigEndian(a[4:])})
	}
	return alarms
}
