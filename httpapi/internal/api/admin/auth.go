package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file and those of users and roles serve /v2/auth (docs/internals/v2-contract.md §4.8).

// maxAuthBytes is the longest body of a request to change a user or a role.
const maxAuthBytes = 64 << 10

// authHandler serves a request below /v2/auth. If it returns an error, it has written no response.
type authHandler func(http.ResponseWriter, *http.Request) error

// collection serves a list at the route's prefix and its items one segment below.
func collection(list, item http.Handler) http.HandlerFunc {
	list, item = httpserver.Allow("GET")(list), httpserver.Allow("GET", "PUT", "DELETE")(item)
	return func(w http.ResponseWriter, r *http.Request) {
		switch name := itemName(r); {
		case name == "":
			list.ServeHTTP(w, r)
		case strings.Contains(name, "/"):
			reply.Message(w, http.StatusBadRequest, "Invalid path")
		default:
			item.ServeHTTP(w, r)
		}
	}
}

// itemName returns the name of the user or role in the path.
func itemName(r *http.Request) string { return strings.TrimSuffix(route.Rest(r), "/") }

// authList returns a handler that responds to GET with a view of the table.
func (s *Server) authList(view func(*http.Request, *v2auth.Table) any) http.HandlerFunc {
	return s.authResource(func(w http.ResponseWriter, r *http.Request) error {
		table, err := s.usersOf(r)
		if err == nil {
			reply.JSON(w, http.StatusOK, view(r, table), "\n")
		}
		return err
	}, nil, nil)
}

// authResource dispatches by method. A handler may be nil if its route does not allow the method.
func (s *Server) authResource(get, put, remove authHandler) http.HandlerFunc {
	handlers := map[string]authHandler{http.MethodGet: get, http.MethodHead: get, http.MethodPut: put, http.MethodDelete: remove}
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header()[reply.HeaderClusterID] = s.config.ClusterID
		w.Header()[reply.HeaderContentType] = reply.JSONType // also for empty responses, as in etcd
		if err := handlers[r.Method](w, r); err != nil {
			s.writeAuthError(w, r, err)
		}
	}
}

// badBodyError says what is wrong with the body of a request.
type badBodyError string

func (e badBodyError) Error() string { return string(e) }

var authStatus = map[v2auth.Kind]int{
	v2auth.Invalid:   http.StatusBadRequest,
	v2auth.Forbidden: http.StatusForbidden,
	v2auth.NotFound:  http.StatusNotFound,
	v2auth.Conflict:  http.StatusConflict,
}

func (s *Server) writeAuthError(w http.ResponseWriter, r *http.Request, err error) {
	var rejected *v2auth.Error
	var denied *apierror.Error
	switch {
	case errors.As(err, &rejected):
		reply.Message(w, authStatus[rejected.Kind], rejected.Error())
	case errors.As(err, new(badBodyError)), errors.Is(err, password.ErrUnusable):
		reply.Message(w, http.StatusBadRequest, err.Error())
	case errors.As(err, &denied) && denied.Kind == apierror.Denied: // by commitAuth, in the form of Guard.Authorize
		w.Header().Del(reply.HeaderClusterID)
		reply.RejectWithMessage(w, r, denied)
	default:
		reply.RejectWithMessage(w, r, s.config.Failures.Rejection(r, err))
	}
}

// readAuthBody decodes the body into v, whatever its Content-Type says. The error
// does not quote the body, which may hold a password.
func readAuthBody(r *http.Request, v any) error {
	body := httpserver.ReceivedBody(r)
	if len(body) > maxAuthBytes {
		return badBodyError(fmt.Sprintf("The body is longer than %d bytes. Grant in several requests.", maxAuthBytes))
	}
	if !utf8.Valid(body) { // encoding/json would store U+FFFD, and so a password that nobody has typed
		return badBodyError("The body is not UTF-8. Names, passwords and patterns must be.")
	}
	if json.Unmarshal(body, v) != nil {
		return badBodyError("Invalid JSON in request body.")
	}
	return nil
}

// changeAuth applies a change to users or roles and records it.
func (s *Server) changeAuth(r *http.Request, cmd *v2auth.Command) (before, after *v2auth.Table, err error) {
	change := describeAuthChange(cmd)
	access.RecordOf(r.Context()).SetChange(change)
	before, after, err = s.commitAuth(r, cmd)
	if after != nil {
		if cmd.Op == v2auth.OpEnable { // cmd.Grant applies only if there was no role guest
			guest := unified.Visible(after.Roles[v2auth.Guest])
			change.GrantRead, change.GrantWrite = guest.Read, guest.Write
		}
		s.logAuthChange(r, change)
	}
	return before, after, err
}

// commitAuth applies cmd if the caller is still root. Auth may have been enabled while it waited, and a
// change that was let in before must not make its sender root after that.
func (s *Server) commitAuth(r *http.Request, cmd *v2auth.Command) (before, after *v2auth.Table, err error) {
	if s.actsOnV3(r) {
		return s.commitInV3(r, cmd)
	}
	cmd = unified.MarkAutomatic(*cmd)
	return s.backend.ChangeAuthIf(r.Context(), cmd, func() error {
		if err := s.config.Guard.CheckRoot(r); err != nil || cmd.Op != v2auth.OpEnable {
			return err
		}
		return s.checkGuestKeepsLock()
	})
}

// showCaller serves GET /v2/auth/whoami.
func (s *Server) showCaller(w http.ResponseWriter, r *http.Request) error {
	identity, err := s.config.Guard.Describe(r)
	if err == nil {
		reply.JSON(w, http.StatusOK, struct {
			access.Identity
			ClusterKey bool `json:"clusterKey,omitempty"`
		}{identity, s.config.ClusterKey}, "\n")
	}
	return err
}
