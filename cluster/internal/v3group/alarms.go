package v3group

import (
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/store/flat"
)

// An alarm has one of two sources. A client may activate one, which is in the store until a client
// deactivates it. And NOSPACE is raised for this member for as long as it is full. That is not stored, so
// it ends by itself.

// full reports whether the disk has reached its low-water mark, or the store its quota.
func (s *Group) full() bool {
	return s.cfg.Disk.Low() || s.cfg.QuotaBytes > 0 && s.quotaSize() >= s.cfg.QuotaBytes
}

// quotaSize returns the bytes that count against the quota. History counts only if all of it must be
// kept; otherwise it is cut to make room.
func (s *Group) quotaSize() int64 {
	stats := s.Store.Stats()
	if s.cfg.Retention.All {
		return stats.LiveBytes + stats.HistoryBytes
	}
	return stats.LiveBytes
}

// NoSpace reports whether the alarm NOSPACE is raised.
func (s *Group) NoSpace() bool { return s.activated(pb.AlarmType_NOSPACE) || s.full() }

// Corrupt reports whether a client has activated the alarm CORRUPT.
func (s *Group) Corrupt() bool { return s.activated(pb.AlarmType_CORRUPT) }

func (s *Group) activated(alarm pb.AlarmType) bool { return s.raised.Load()&(1<<uint32(alarm)) != 0 }

// loadAlarms copies the types of the store's alarms to where a write reads them cheaply.
func (s *Group) loadAlarms() {
	var raised uint32
	for _, a := range s.Store.Alarms() {
		raised |= 1 << uint32(a.Alarm)
	}
	s.raised.Store(raised)
}

// admit returns an error if an alarm forbids an operation. It is checked before the proposal, so an
// alarm need not be equal on all members.
func (s *Group) admit(op any) error {
	var noSpace bool
	switch op := op.(type) {
	case *pb.AlarmRequest, flat.KeepAlive:
		return nil
	case *pb.PutRequest, *pb.LeaseGrantRequest:
		noSpace = s.NoSpace()
	case *pb.TxnRequest:
		noSpace = s.NoSpace() && flat.HasPuts(op)
	}
	switch {
	case s.Corrupt():
		return rpctypes.ErrGRPCCorrupt
	case noSpace:
		if s.historyFillsDisk() { // etcd's Go client knows the rejection by its whole text, so the advice goes to the log
			s.adviceLog.Warn().Msg("the history of the v3 keys fills the disk, and a retention of 0 keeps it; run 'etcdctl compact REVISION'")
		}
		return rpctypes.ErrGRPCNoSpace
	}
	return nil
}

// historyFillsDisk reports whether the disk is full mostly of history that only a client may compact.
func (s *Group) historyFillsDisk() bool {
	if !s.cfg.Retention.All || !s.cfg.Disk.Low() {
		return false
	}
	stats := s.Store.Stats()
	free, lowWater := s.cfg.Disk.Free()
	return stats.HistoryBytes > max(stats.LiveBytes, lowWater-free)
}

// alarms lists the alarms of both sources.
func (s *Group) alarms() []*pb.AlarmMember {
	list := s.Store.Alarms()
	if own := (&pb.AlarmMember{MemberID: s.Group.Self, Alarm: pb.AlarmType_NOSPACE}); s.full() && !hasAlarm(list, own) {
		return append(slices.Clip(list), own)
	}
	return list
}

func hasAlarm(list []*pb.AlarmMember, a *pb.AlarmMember) bool {
	return slices.ContainsFunc(list, func(b *pb.AlarmMember) bool { return a.MemberID == b.MemberID && a.Alarm == b.Alarm })
}

// Alarm implements v3kv.Maintenance.
func (s *Group) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	if pb.AlarmRequest_AlarmAction_name[int32(r.Action)] == "" || pb.AlarmType_name[int32(r.Alarm)] == "" {
		return nil, status.Errorf(codes.InvalidArgument, "etcdserver: unknown alarm %d or action %d", r.Alarm, r.Action)
	}
	if err := s.linearize(ctx); err != nil {
		return nil, err
	}
	resp := &pb.AlarmResponse{Header: s.Header()}
	if r.Action == pb.AlarmRequest_GET {
		for _, a := range s.alarms() {
			if r.Alarm == pb.AlarmType_NONE || r.Alarm == a.Alarm {
				resp.Alarms = append(resp.Alarms, a)
			}
		}
		return resp, nil
	}
	named := &pb.AlarmMember{MemberID: r.MemberID, Alarm: r.Alarm}
	if r.Alarm == pb.AlarmType_NONE || r.Action == pb.AlarmRequest_DEACTIVATE && !hasAlarm(s.Store.Alarms(), named) {
		return resp, nil
	}
	if _, err := s.do(ctx, r); err != nil {
		return nil, err
	}
	resp.Alarms = []*pb.AlarmMember{named}
	return resp, nil
}
