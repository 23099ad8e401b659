package admin

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
	"github.com/witan-kv/witan/internal/loneauth"
)

// With a cluster key, the routes below /v2/auth act on the users that guard v2's keys, which are usually v3's.
// Without a key they never do: there, scripts prepare v2's table with them while only v3 has auth.

var errStepOutdated = errors.New("the users have changed meanwhile")

// actsOnV3 reports whether r means v3's users and roles.
func (s *Server) actsOnV3(r *http.Request) bool {
	return s.config.ClusterKey && s.config.Guard.V3GuardsV2() && r.Header.Get(loneauth.TableHeader) != access.V2
}

// usersOf returns the users and roles that r means.
func (s *Server) usersOf(r *http.Request) (*v2auth.Table, error) {
	if !s.actsOnV3(r) {
		return s.backend.Auth(r.Context())
	}
	table, err := s.config.Guard.Users().FlatAuth(r.Context())
	if err != nil {
		return nil, err
	}
	return unified.View(table), nil
}

// commitInV3 is commitAuth for v3's table. After its first command a change goes on to its end, even if the client
// leaves, or has just replaced its own password.
func (s *Server) commitInV3(r *http.Request, cmd *v2auth.Command) (before, after *v2auth.Table, err error) {
	users := s.config.Guard.Users()
	table, err := users.FlatAuth(r.Context())
	if err != nil {
		return nil, nil, err
	}
	change, err := unified.Translate(table, cmd)
	ctx, begun := context.WithoutCancel(r.Context()), false
	for steps := change.Steps; err == nil && len(steps) > 0; {
		next := steps[0](table)
		if next == nil {
			steps = steps[1:]
			continue
		}
		var changed *v3auth.Table
		changed, err = users.ChangeFlatAuth(ctx, next, func(current *v3auth.Table) error {
			if table = current; !reflect.DeepEqual(next, steps[0](current)) {
				return errStepOutdated
			}
			if begun {
				return nil
			}
			return s.config.Guard.CheckRoot(r)
		})
		if errors.Is(err, errStepOutdated) {
			err = nil
		} else {
			table, steps, begun = changed, steps[1:], true
		}
	}
	if err != nil {
		return nil, nil, rejectionOfV3(err)
	}
	return change.Before, change.After, nil
}

// rejectionOfV3 returns a rejection by v3's table as a *v2auth.Error, and any other error as it is.
func rejectionOfV3(err error) error {
	s := status.Convert(err)
	if kind, ok := map[codes.Code]v2auth.Kind{codes.InvalidArgument: v2auth.Invalid, codes.FailedPrecondition: v2auth.Conflict}[s.Code()]; ok {
		return &v2auth.Error{Kind: kind, Text: strings.TrimPrefix(s.Message(), "etcdserver: ")}
	}
	return err
}
