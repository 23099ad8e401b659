package admin

import (
	"context"
	"errors"
	"net/http"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file serves /v2/auth/unified (docs/v2-or-v3.md, "Users").

// maxServiceKeys is how many v3 keys below /services/ a preview names.
const maxServiceKeys = 1000

var errCannotUnify = &v2auth.Error{Kind: v2auth.Conflict, Text: status.Convert(v3auth.ErrCannotUnify).Message()}

// unifiedJSON is the setting, and what depends on it: all but Unified is the same whether it is on or off.
type unifiedJSON struct {
	Unified     bool     `json:"unified"`
	AuthEnabled []string `json:"authEnabled"`
	Unprotected string   `json:"unprotected,omitempty"`
	unified.Gains
	ServiceKeys     []string `json:"serviceKeys"`
	ServiceKeyCount int64    `json:"serviceKeyCount"`
}

func (s *Server) showUnified(w http.ResponseWriter, r *http.Request) error {
	v2, v3, err := s.backend.AuthTables(r.Context())
	if err != nil {
		return err
	}
	body := unifiedJSON{Unified: v3.Unified, AuthEnabled: []string{}, Unprotected: s.config.Guard.OpenAPI(), ServiceKeys: []string{}}
	switch {
	case v2.Enabled && v3.Enabled:
		body.AuthEnabled = []string{access.V2, access.V3}
	case v2.Enabled:
		body.AuthEnabled, body.Gains = []string{access.V2}, unified.GainsOfV2(v2)
	case v3.Enabled:
		body.AuthEnabled, body.Gains = []string{access.V3}, unified.GainsOfV3(v3)
		isGuest := func(user unified.Gain) bool { return user.Name == unified.GuestUser }
		if i := slices.IndexFunc(body.Users, isGuest); i >= 0 && s.config.Guard.AdmitsGuests(v3) {
			body.Guest = &body.Users[i]
		}
	}
	body.Users, body.Roles = append([]unified.Gain{}, body.Users...), append([]unified.Gain{}, body.Roles...)
	if space, noSpace := s.backend.Flat(); noSpace == nil {
		if err := body.addServiceKeys(r.Context(), space); err != nil {
			return err
		}
	}
	reply.JSON(w, http.StatusOK, body, "\n")
	return nil
}

func (b *unifiedJSON) addServiceKeys(ctx context.Context, space v3kv.Space) error {
	key, end := keyrange.Prefix(service.Dir + "/").Request()
	resp, err := space.Range(ctx, &pb.RangeRequest{Key: key, RangeEnd: end, KeysOnly: true, Limit: maxServiceKeys}, nil)
	for _, kv := range resp.GetKvs() {
		b.ServiceKeys = append(b.ServiceKeys, unified.Text(string(kv.Key)))
	}
	b.ServiceKeyCount = resp.GetCount()
	return err
}

// setUnified returns the handler that applies op, if the caller is still root then.
func (s *Server) setUnified(op v3auth.Op) authHandler {
	return func(_ http.ResponseWriter, r *http.Request) error {
		change := &audit.Change{Op: string(op)}
		access.RecordOf(r.Context()).SetChange(change)
		if _, err := s.backend.Flat(); err != nil {
			return errCannotUnify
		}
		after, err := s.backend.ChangeFlatAuth(r.Context(), &v3auth.Command{Op: op}, func(*v3auth.Table) error { return s.config.Guard.CheckRoot(r) })
		if after != nil {
			s.logAuthChange(r, change)
		}
		if errors.Is(err, v3auth.ErrCannotUnify) {
			return errCannotUnify
		}
		return err
	}
}
