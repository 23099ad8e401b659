package httpapi

import (
	"errors"
	"net/http"
	"runtime/debug"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/longpoll"
	"github.com/witan-kv/witan/store"
)

// recoverPanic is middleware that turns a handler's panic into a 500, or aborts the connection if
// the response has begun.
func (s *Server) recoverPanic(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			cause := recover()
			if cause == nil {
				return
			}
			if err, ok := cause.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				panic(cause)
			}
			s.log.Error().Interface("panic", cause).Str("method", r.Method).Str("path", r.URL.Path).
				Bytes("stack", debug.Stack()).Msg("a request's handler panicked")
			if w.Header()["Content-Type"] != nil { // the last header that a handler sets
				panic(http.ErrAbortHandler)
			}
			s.writeError(w, r, &store.Error{Code: store.CodeRaftInternal, Cause: "an error of the server; its log says more"})
		}()
		next.ServeHTTP(w, r)
	})
}

// answerOptions answers OPTIONS on any path (docs/internals/v2-contract.md §4.9).
func answerOptions(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodOptions {
			w.WriteHeader(http.StatusOK)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// allowOrigins puts the CORS headers on every response, refusals included.
func (s *Server) allowOrigins(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httpserver.CORS(s.config.CORS).Allow(w.Header(), r)
		next.ServeHTTP(w, r)
	})
}

// limitRate is middleware that limits requests per second. It must run after authorize, which
// identifies the user.
func (s *Server) limitRate(next http.Handler) http.Handler {
	if s.config.Admission.Rate == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A trial may be served again and would then count twice, so it is left to net/http.
		if !longpoll.IsTrial(w) && s.limiter.AllowRate(w, r, userOf(r.Context())) {
			next.ServeHTTP(w, r)
		}
	})
}
