package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// access is who may use one API of one side.
type access struct {
	served  bool
	enabled bool
	guarded bool // in witan, by the auth of the other API
	entries map[entry]bool
	denied  error // why the entries are not known
}

// entry is a user or a role, or with grant one of its roles or permissions.
type entry struct{ kind, name, grant string }

// add leaves out the role root, which may do everything whether it is listed or not.
func (a *access) add(kind, name string, grants ...string) {
	if kind == "role" && name == "root" {
		return
	}
	for _, grant := range append(grants, "") {
		a.entries[entry{kind, name, grant}] = true
	}
}

// readAccess fails only while the side is unavailable. The public answers of witan say whether the other API guards this one.
func (s *site) readAccess(ctx context.Context, api int) (access, error) {
	a := access{served: true, entries: map[entry]bool{}}
	read, err := s.readV2Access, s.v2Err
	if api == 3 {
		read, err = s.readV3Access, s.v3Err
	}
	if errors.Is(err, errNoAPI) || errors.Is(err, errUnreachable) {
		return access{}, nil
	}
	if a.enabled = isDenied(err); err == nil {
		err = read(ctx, &a)
	}
	if isRefusal(err) {
		a.denied, err = err, nil
	}
	if s.v2Err == nil && s.v2.witan {
		var me client.Identity
		if failure := s.v2.client.Call(ctx, http.MethodGet, fmt.Sprintf("/v%d/auth/whoami", api), nil, &me); failure == nil {
			a.enabled, a.guarded = me.Enabled, me.GuardedBy != "" || me.Locked
		} else {
			a.guarded = isDenied(failure)
		}
	}
	return a, err
}

func (s *site) readV2Access(ctx context.Context, a *access) error {
	var state struct{ Enabled bool }
	if err := s.v2.client.Call(ctx, http.MethodGet, "/v2/auth/enable", nil, &state); err != nil {
		return s.wrap(err)
	}
	a.enabled = state.Enabled
	users, err := s.v2.client.Users(ctx)
	if err != nil {
		return s.wrap(err)
	}
	for _, user := range users {
		a.add("user", user.Name)
		for _, role := range user.Roles {
			a.add("user", user.Name, "role "+role.Name)
		}
	}
	roles, err := s.v2.client.Roles(ctx)
	for _, role := range roles {
		if role.Name == "guest" && !a.enabled { // enabling auth creates it, and disabling leaves it behind
			continue
		}
		a.add("role", role.Name)
		for verb, patterns := range map[string][]string{"read ": role.Permissions.KV.Read, "write ": role.Permissions.KV.Write} {
			for _, pattern := range patterns {
				a.add("role", role.Name, verb+pattern)
			}
		}
	}
	return s.wrap(err)
}

func (s *site) readV3Access(ctx context.Context, a *access) error {
	auth := pb.NewAuthClient(s.v3.client.ActiveConnection())
	status, err := call(ctx, s.v3, auth.AuthStatus, &pb.AuthStatusRequest{})
	if cli.V3Code(err) == codes.Unimplemented { // etcd 3.4 tells only a caller who logs in
		if _, err = call(ctx, s.v3, auth.Authenticate, &pb.AuthenticateRequest{}); errors.Is(err, rpctypes.ErrAuthNotEnabled) {
			err = nil
		}
	}
	if a.enabled = status.GetEnabled() || isDenied(err); err != nil && !isDenied(err) {
		return err
	}
	users, err := call(ctx, s.v3, auth.UserList, &pb.AuthUserListRequest{})
	if err != nil {
		return err
	}
	for _, name := range users.Users {
		user, err := call(ctx, s.v3, auth.UserGet, &pb.AuthUserGetRequest{Name: name})
		if err != nil {
			return err
		}
		a.add("user", name)
		for _, role := range user.Roles {
			a.add("user", name, "role "+role)
		}
	}
	roles, err := call(ctx, s.v3, auth.RoleList, &pb.AuthRoleListRequest{})
	for _, name := range roles.GetRoles() {
		role, err := call(ctx, s.v3, auth.RoleGet, &pb.AuthRoleGetRequest{Role: name})
		if err != nil {
			return err
		}
		a.add("role", name)
		for _, p := range role.Perm {
			keys := strings.TrimSuffix(fmt.Sprintf("%s to %s", p.Key, p.RangeEnd), " to ")
			if p.PermType != authpb.Permission_WRITE {
				a.add("role", name, "read "+keys)
			}
			if p.PermType != authpb.Permission_READ {
				a.add("role", name, "write "+keys)
			}
		}
	}
	return err
}

// surveyAuth compares the users of each API with those that its clients will meet. Within one
// cluster, those are others only for clients that move from v2 to v3.
func (s *survey) surveyAuth(ctx context.Context, v *verdict, same bool) error {
	for api := 2; api <= 3; api++ {
		converted := api == 2 && s.intoV3
		if same && !converted {
			continue
		}
		want, err := s.from.readAccess(ctx, api)
		if err != nil {
			return err
		}
		if !want.served || same && !want.enabled {
			continue
		}
		got, err := s.to.readAccess(ctx, api)
		if err != nil {
			return err
		}
		if api == 2 && (converted || !got.served) {
			v3, err := s.to.readAccess(ctx, 3)
			if err != nil {
				return err
			}
			if !v3.guarded || !got.enabled { // or else the destination's users of v2 count in v3
				// The permissions of the APIs have different forms, and v3 has no guests.
				for _, entries := range []map[entry]bool{want.entries, v3.entries} {
					maps.DeleteFunc(entries, func(e entry, _ bool) bool { return e.grant != "" || e == entry{"role", "guest", ""} })
				}
				got = v3
			}
		}
		compareAccess(v, api, want, got, api == s.copied || s.otherSize > 0)
	}
	return nil
}

func compareAccess(v *verdict, api int, want, got access, hasKeys bool) {
	switch closed := got.enabled || got.guarded; {
	case want.enabled && !got.enabled:
		v.addf(true, kindAuth, api, 0, "Auth of v%d is enabled at the source and not at the destination; enable it there.", api)
	case want.guarded && got.served && !closed:
		v.addf(hasKeys, kindAuth, api, 0, "The other API's auth guards v%d at the source; at the destination v%[1]d is open to everybody.", api)
	case closed && !want.enabled && !want.guarded:
		v.changef(kindAuth, api, 0, "Auth guards v%d only at the destination; its clients may need credentials.", api)
	}
	if err := cmp.Or(want.denied, got.denied); err != nil {
		if want.denied != nil || len(want.entries) > 0 {
			v.changef(kindUnchecked, api, 0, "The users and roles of v%d were not compared, which needs root (%s).", api, cli.Message(err))
		}
		return
	}
	if n, text := lacking(want, got); n > 0 {
		v.addf(true, kindAuth, api, n, "In v%d the destination lacks %s. migrate copies no users; see docs/auth.md.", api, text)
	} else if want.enabled {
		v.changef(kindUnchecked, api, 0, "The passwords of v%d cannot be compared.", api)
	}
	if n, text := lacking(got, want); n > 0 && len(want.entries) > 0 {
		v.changef(kindAuth, api, n, "In v%d only the destination has %s.", api, text)
	}
}

// lacking counts and describes the entries of want that got does not have. The grants of a missing user or role do not count.
func lacking(want, got access) (n int, text string) {
	tallies := map[string]tally{}
	for e := range want.entries {
		kind, name := e.kind, e.name
		if got.entries[e] || e.grant != "" && !got.entries[entry{kind, name, ""}] {
			continue
		}
		if e.grant != "" {
			kind, name = "grant", fmt.Sprintf("%s for %s %s", e.grant, kind, name)
		}
		t := tallies[kind]
		t.add(name)
		tallies[kind], n = t, n+1
	}
	var parts []string
	for _, kind := range slices.Backward(slices.Sorted(maps.Keys(tallies))) {
		parts = append(parts, tallies[kind].of(kind))
	}
	return n, strings.Join(parts, ", and ")
}
