package clusterreport

import (
	"context"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/service"
)

// loginPatience is how long a report waits for the check of a password.
const loginPatience = 500 * time.Millisecond

func (s *Server) surveyServices() service.Listing {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	found, _ := services.Survey(ctx, s.config.Services) // a read that is cut short has found a part
	return found
}

// readableBy returns the entries below /services that the sender of r may read: none if the credentials
// are wrong, or cannot be checked now. They are the one part of a report that is not public.
func (s *Server) readableBy(r *http.Request, all service.Listing) (readable service.Listing) {
	if len(doctor.Findings{}.WithServices(all)) == 0 { // no password is checked for nothing
		return readable
	}
	ctx, cancel := context.WithTimeout(r.Context(), loginPatience)
	defer cancel()
	guard := s.config.Guard
	check := guard.Authorize(route.ByKey, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if grant, err := guard.CallerOf(r.Context()).Grant(r.Context()); err == nil {
			readable = services.Readable(s.config.Services.RightsOf(r.Context(), grant), all)
		}
	}))
	if r.Header.Get("Authorization") != "" { // no password is tried without an entry in the audit log
		check = guard.Audit(route.ByKey, check)
	}
	record(check, r.WithContext(ctx))
	return readable
}
