package v3api

import (
	"context"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// Whoami describes the sender of a call. It is no method of etcd's.
func (s *Services) Whoami(ctx context.Context) (access.V3Identity, error) {
	caller, rights, err := s.config.Guard.IdentifyV3(ctx)
	if err != nil {
		return access.V3Identity{}, s.statusOf(ctx, route.V3Whoami, err)
	}
	return caller.Describe(ctx, &rights)
}
