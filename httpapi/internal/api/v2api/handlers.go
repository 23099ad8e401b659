package v2api

import (
	"context"
	"net/http"
	"runtime"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/coalesce"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/store"
)

// New returns a Server for the keys of b.
func New(b Backend, c Config) *Server {
	s := &Server{
		backend:     &authBackend{Backend: traced(limitKeys(keepOrder(b), &c), &c), guard: c.Guard},
		config:      c,
		encodeSlots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
	s.settings = settingsDirs{unchecked: b, config: &s.config, slots: s.encodeSlots, shared: coalesce.NewGroup[store.Scope, *settingsState](s.config.Memory)}
	s.fresh.Confirm = func() error {
		root, err := b.Get(c.Closing, cluster.Read{Quorum: true}) // it is in every group
		closeTree(root)
		return err
	}
	s.staleLimit = rest.NewStaleLimit(&s.fresh, c.Stale)
	return s
}

// Backend returns the keys behind the checks of permissions and limits, for other routes that use keys.
func (s *Server) Backend() Backend { return s.backend }

// DoFor applies a command that the member has composed for a caller who may write key. The command may also have
// keys that belong to that key, and needs no permission for them. The result has no events.
func (s *Server) DoFor(ctx context.Context, key store.Key, cmd store.Command) (cluster.Answer, error) {
	return s.backend.doFor(ctx, key, cmd)
}

// Freshness returns the age of the keys, for rest.KeepFresh.
func (s *Server) Freshness() *rest.Freshness { return &s.fresh }

// StaleLimit returns the limit of Config.Stale. The caller must enforce it, also on the watches in Config.LongPolls.
func (s *Server) StaleLimit() *rest.StaleLimit { return s.staleLimit }

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	return route.Handlers{
		route.Keys:           s.withoutDots(s.handleKeys),
		route.History + "/*": s.handleHistory,
		"/v2/batch":          s.handleBatch,
		"/v2/events":         s.handleEvents,
		"/v2/search":         s.handleSearch,

		route.Settings + "/*": s.withoutDots(s.handleSettings),
		route.Changes:         s.handleChanges,
		route.Changes + "/*":  s.handleChanges,
		route.Forget + "/*":   s.withoutDots(s.handleForget),
		route.Undo:            s.withoutDots(s.handleUndo),
		route.Undo + "/*":     s.withoutDots(s.handleUndo),
	}
}

// withoutDots guards a route whose path ends with the key that it changes. It checks the whole path, because the
// router resolves dots too: /v2/undo/app/.. reaches the undo of all keys.
func (s *Server) withoutDots(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			if err := v2key.CheckWrite(r.URL.Path); err != nil {
				w.Header()[reply.HeaderClusterID] = s.config.ClusterID
				s.writeError(w, r, reply.NewV2Error(apierror.V2InvalidField, err.Error()))
				return
			}
		}
		next(w, r)
	}
}
