package admin

import (
	"net/http"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// roleJSON is a role as clients see it.
type roleJSON struct {
	Role        string          `json:"role"`
	Permissions permissionsJSON `json:"permissions"`
}

type permissionsJSON struct {
	KV v2auth.Permissions `json:"kv"`
}

// roleRequest is the body of PUT /v2/auth/roles/NAME.
type roleRequest struct {
	roleJSON
	Grant  permissionsJSON `json:"grant"`
	Revoke permissionsJSON `json:"revoke"`
}

func describeRole(table *v2auth.Table, name string) (roleJSON, error) {
	p, err := table.Role(name)
	return roleJSON{name, permissionsJSON{unified.Visible(p)}}, err
}

func listRoles(_ *http.Request, table *v2auth.Table) any {
	var roles []roleJSON
	for _, name := range table.RoleNames() {
		role, _ := describeRole(table, name) // it exists
		roles = append(roles, role)
	}
	return map[string][]roleJSON{"roles": roles}
}

func (s *Server) showRole(w http.ResponseWriter, r *http.Request) error {
	table, err := s.usersOf(r)
	if err != nil {
		return err
	}
	role, err := describeRole(table, itemName(r))
	if err == nil {
		reply.JSON(w, http.StatusOK, role, "\n")
	}
	return err
}

// putRole updates a role if the body grants or revokes, and creates one otherwise.
func (s *Server) putRole(w http.ResponseWriter, r *http.Request) error {
	var req roleRequest
	if err := readAuthBody(r, &req); err != nil {
		return err
	}
	cmd, err := req.command(itemName(r))
	if err != nil {
		return err
	}
	_, after, err := s.changeAuth(r, cmd)
	if err != nil {
		after, err = s.acceptClosedGuest(r, cmd, err)
	}
	if err != nil {
		return err
	}
	status := http.StatusOK
	if cmd.Op == v2auth.OpCreateRole {
		status = http.StatusCreated
	}
	reply.JSON(w, status, roleJSON{cmd.Name, permissionsJSON{unified.Visible(after.Roles[cmd.Name])}}, "\n")
	return nil
}

func (r *roleRequest) command(name string) (*v2auth.Command, error) {
	switch {
	case r.Role != name:
		return nil, badBodyError("Role JSON name does not match the name in the URL")
	case r.Grant.KV.IsEmpty() && r.Revoke.KV.IsEmpty():
		return &v2auth.Command{Op: v2auth.OpCreateRole, Name: name, Grant: r.Permissions.KV}, nil
	case !r.Permissions.KV.IsEmpty():
		return nil, badBodyError("Role JSON contains both permissions and grant/revoke")
	}
	return &v2auth.Command{Op: v2auth.OpUpdateRole, Name: name, Grant: r.Grant.KV, Revoke: r.Revoke.KV}, nil
}

func (s *Server) deleteRole(_ http.ResponseWriter, r *http.Request) error {
	_, _, err := s.changeAuth(r, &v2auth.Command{Op: v2auth.OpDeleteRole, Name: itemName(r)})
	return err
}
