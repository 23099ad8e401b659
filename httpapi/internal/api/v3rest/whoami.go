package v3rest

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// whoami serves GET /v3/auth/whoami, unless it returns an error.
func (s *Server) whoami(w http.ResponseWriter, r *http.Request) error {
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	defer cancel()
	identity, err := s.services.Whoami(ctx)
	if err == nil {
		w.Header().Set("Cache-Control", "no-store")
		reply.JSON(w, http.StatusOK, identity, "\n")
	}
	return err
}
