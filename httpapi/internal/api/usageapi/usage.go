package usageapi

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/api/v3rest"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/usage"
	"github.com/witan-kv/witan/store"
)

// scanWait is how long a request waits for the scans before it.
const scanWait = 10 * time.Second

func (s *Server) v2Usage(r *http.Request) (any, error) {
	ctx, dir := r.Context(), store.ParseKey(r.URL.Query().Get("prefix"))
	access.RecordOf(ctx).SetKey(dir)
	if err := dir.CheckLength(); err != nil {
		return nil, err
	}
	grant, err := s.config.Guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return nil, err
	}
	scan := &usage.Scan{Prefix: dir.String()}
	reads := grant.Reads(dir)
	if !reads.Node || !reads.Below {
		inside := func(pattern string) bool { return dir.Contains(store.ParseKey(pattern)) }
		if !reads.Node && !slices.ContainsFunc(grant.Permissions().Read, inside) {
			return nil, access.Lacks(ctx, "read", dir)
		}
		scan.MayRead = func(key string) bool { return grant.Reads(store.ParseKey(key)).Node }
	}
	return s.run(r, scan, !reads.Below)
}

func (s *Server) rejectV2(w http.ResponseWriter, r *http.Request, err error) {
	s.config.Failures.V2(r, err).Write(w)
}

func (s *Server) v3Usage(r *http.Request) (any, error) {
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return nil, err
	}
	defer cancel()
	scan := &usage.Scan{V3: true, Prefix: r.URL.Query().Get("prefix")}
	key, end := keyrange.PrefixRequest([]byte(scan.Prefix))
	access.RecordOf(ctx).SetRange(key, end)
	_, rights, err := s.config.Guard.IdentifyV3(ctx)
	readable, _ := rights.Grant.Ranges()
	overlaps := func(p v3auth.Range) bool { return keyrange.Of(p.Key, p.RangeEnd).Overlaps(keyrange.Of(key, end)) }
	switch {
	case err != nil || rights.NoKeys != nil:
		return nil, cmp.Or(err, rights.NoKeys)
	case rights.AllKeys || rights.Grant.Reads(key, end):
	case !slices.ContainsFunc(readable, overlaps):
		return nil, rights.Denied()
	default:
		scan.MayRead = func(key string) bool { return rights.Grant.Reads([]byte(key), nil) }
	}
	return s.run(r, scan, scan.MayRead != nil)
}

func (s *Server) rejectV3(w http.ResponseWriter, r *http.Request, err error) {
	if _, ok := status.FromError(err); !ok {
		err = s.config.Failures.Rejection(r, err)
	}
	v3rest.ErrorOf(err).Write(w)
}

// run completes scan from the parameters of r, and runs it in its turn.
func (s *Server) run(r *http.Request, scan *usage.Scan, partial bool) (any, error) {
	query, err := parseQuery(r, "prefix", "depth", "separator", "sort", "limit")
	limit, badLimit := number(query, "limit", defaultLimit, usage.MaxLimit)
	depth, badDepth := number(query, "depth", 1, usage.MaxDepth)
	if err = cmp.Or(err, badLimit, badDepth); err != nil {
		return nil, err
	}
	by := usage.Measures[cmp.Or(query.Get("sort"), "bytes")]
	if by == nil {
		return nil, apierror.New(apierror.Invalid, "sort must be bytes, keys or changes")
	}
	scan.Depth, scan.Separator = depth, cmp.Or(query.Get("separator"), "/")
	select {
	case s.scanning <- struct{}{}:
		defer func() { <-s.scanning }()
	case <-time.After(scanWait):
		return nil, apierror.New(apierror.Unavailable, "this member is counting keys for other clients; try again later").Retry(scanWait)
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	if err := s.member.ScanUsage(r.Context(), scan); err != nil {
		return nil, err
	}
	report := scan.Report(by, limit)
	report.Partial = partial
	return report, nil
}
