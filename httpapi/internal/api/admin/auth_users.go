package admin

import (
	"maps"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// userJSON is a user as GET shows it. No response has the password's hash.
type userJSON struct {
	User  string     `json:"user"`
	Roles []roleJSON `json:"roles,omitempty"`
}

// userRequest is the body of PUT /v2/auth/users/NAME.
type userRequest struct {
	User     string   `json:"user"`
	Password string   `json:"password"`
	Roles    []string `json:"roles"`
	Grant    []string `json:"grant"`
	Revoke   []string `json:"revoke"`
}

// describeUser returns a user with those of its roles that exist, and the error
// for the first that does not.
func describeUser(table *v2auth.Table, name string) (userJSON, error) {
	shown := userJSON{User: name}
	u, first := table.User(name)
	for _, roleName := range u.Roles {
		role, err := describeRole(table, roleName)
		if err == nil {
			shown.Roles = append(shown.Roles, role)
		} else if first == nil {
			first = err
		}
	}
	return shown, first
}

func listUsers(_ *http.Request, table *v2auth.Table) any {
	var users []userJSON // null if there are none, as in etcd
	for _, name := range slices.Sorted(maps.Keys(table.Users)) {
		u, _ := describeUser(table, name) // the list skips roles that do not exist
		users = append(users, u)
	}
	return map[string][]userJSON{"users": users}
}

func (s *Server) showUser(w http.ResponseWriter, r *http.Request) error {
	table, err := s.usersOf(r)
	if err != nil {
		return err
	}
	u, err := describeUser(table, itemName(r))
	if err == nil {
		reply.JSON(w, http.StatusOK, u, "\n")
	}
	return err
}

// putUser creates or updates a user. The password is hashed here, so that it
// reaches neither the log nor another member.
func (s *Server) putUser(w http.ResponseWriter, r *http.Request) error {
	var req userRequest
	if err := readAuthBody(r, &req); err != nil {
		return err
	}
	cmd, err := req.command(itemName(r))
	if err != nil {
		return err
	}
	if req.Password != "" {
		table, err := s.usersOf(r)
		if err != nil {
			return err
		}
		if cmd.Hash, err = s.config.Passwords.Rehash(r.Context(), req.Password, table.Users[cmd.Name].Hash); err != nil {
			return err
		}
	}
	before, after, err := s.changeAuth(r, cmd)
	if err != nil {
		return err
	}
	status := http.StatusOK // also for a user that is created with roles, as in etcd
	if _, existed := before.Users[cmd.Name]; !existed && cmd.Op == v2auth.OpPutUser {
		status = http.StatusCreated
	}
	reply.JSON(w, status, struct {
		User  string   `json:"user"`
		Roles []string `json:"roles"`
	}{cmd.Name, after.Users[cmd.Name].Roles}, "\n")
	return nil
}

// command returns what the request asks for, without the password.
func (u *userRequest) command(name string) (*v2auth.Command, error) {
	update := len(u.Grant) > 0 || len(u.Revoke) > 0
	switch {
	case u.User != name:
		return nil, badBodyError("User JSON name does not match the name in the URL")
	case update && len(u.Roles) > 0:
		return nil, badBodyError("User JSON contains both roles and grant/revoke")
	case update:
		return &v2auth.Command{Op: v2auth.OpUpdateUser, Name: name, GrantRoles: u.Grant, RevokeRoles: u.Revoke}, nil
	case len(u.Roles) > 0:
		return &v2auth.Command{Op: v2auth.OpCreateUser, Name: name, GrantRoles: u.Roles}, nil
	}
	return &v2auth.Command{Op: v2auth.OpPutUser, Name: name, GrantRoles: u.Roles}, nil
}

func (s *Server) deleteUser(_ http.ResponseWriter, r *http.Request) error {
	_, _, err := s.changeAuth(r, &v2auth.Command{Op: v2auth.OpDeleteUser, Name: itemName(r)})
	return err
}
