package v3api

import (
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/httpapi/internal/access"
)

// authorize brings s.rights up to date, and cancels the watches that they no longer allow. Events that
// were polled before it may be sent to the others: no revocation had been answered when they were written.
func (s *watchStream) authorize() error {
	rights, current := s.call.caller.LocalRights()
	if !current {
		var err error
		s.beginSend() // events pile up as behind a client that does not read
		rights, err = s.call.caller.AwaitRights(s.call.ctx)
		if s.endSend(); err != nil {
			return err
		}
	}
	if errors.Is(rights.NoKeys, access.ErrV3KeysLocked) {
		return rights.NoKeys
	}
	if s.rights.AllKeys && errors.Is(rights.NoKeys, rpctypes.ErrGRPCUserEmpty) {
		return errAuthEnabled
	}
	changed := rights.Version != s.rights.Version
	if s.rights = rights; !changed {
		return nil
	}
	return s.cancelForbidden()
}

// cancelForbidden cancels each watch that s.rights do not allow. If the caller as such is no longer
// accepted, the stream ends after that: only a new one can have other credentials.
func (s *watchStream) cancelForbidden() error {
	var ids []int64
	var reason error
	for id, w := range s.watches {
		if err := w.need.permit(&s.rights); err != nil {
			s.remove(w)
			ids, reason = append(ids, id), err
		}
	}
	if len(ids) == 0 {
		return nil
	}
	slices.Sort(ids)
	for _, id := range ids {
		if err := s.send(&pb.WatchResponse{WatchId: id, Canceled: true, CancelReason: reason.Error()}, s.present); err != nil {
			return err
		}
	}
	return s.rights.NoKeys
}
