// Package clusterreport serves GET /v2/cluster, by which one member reports on all.
//
// Package doctor makes the report. This package gets it the responses: its own member's from the
// handlers, and those of the others over the peer port, because their client URLs may be out of reach.
package clusterreport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/service"
)

const (
	// patience is how long a member may take to respond. One without a quorum needs the second of /readyz.
	patience = 1700 * time.Millisecond
	// ownPatience is that for the member itself. If it is only slow, it must not report itself lost.
	ownPatience = 5 * time.Second
	// freshFor is how long a report is served again. It bounds the load that callers can cause.
	freshFor = time.Second
	// servicesFreshFor is that for the findings about services, which take a read of all of them.
	servicesFreshFor = 30 * time.Second
)

// Backend is the member that reports.
type Backend interface {
	Members() []cluster.Member
	Status() cluster.Status

	// These exchange responses with other members.
	ServeReports(report func(context.Context) []byte)
	FetchReport(ctx context.Context, member uint64) ([]byte, error)
}

// Config configures a Server. All fields are required.
type Config struct {
	ClusterID []string // the value of X-Etcd-Cluster-Id
	Guard     *access.Guard
	Services  *services.Policy
	// Local serves the member's routes with their checks of access, but does not count, limit or audit.
	Local http.Handler
}

// Server makes reports. It is safe for concurrent use.
type Server struct {
	backend Backend
	config  Config
	self    string
	own     shared[[]byte]
	reports shared[result]
	surveys shared[service.Listing]
}

// result is what the callers of one survey share.
type result struct {
	report   doctor.Report
	services service.Listing // all, whoever may read them
}

// New returns a Server for b.
func New(b Backend, c Config) *Server {
	s := &Server{backend: b, config: c, self: strconv.FormatUint(b.Status().ID, 16)}
	s.own.run = s.collect
	s.reports.run, s.reports.keep = s.examine, freshFor
	s.surveys.run, s.surveys.keep = s.surveyServices, servicesFreshFor
	return s
}

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers { return route.Handlers{"/v2/cluster": s.handleCluster} }

// ServePeers begins to serve the other members. Config.Local must work from now on.
func (s *Server) ServePeers() {
	s.backend.ServeReports(func(ctx context.Context) []byte {
		responses, _ := s.own.get(ctx) // it fails only if the other member has gone
		return responses
	})
}

func (s *Server) handleCluster(w http.ResponseWriter, r *http.Request) {
	found, err := s.reports.get(r.Context())
	if err != nil {
		reply.Message(w, http.StatusServiceUnavailable, "the request was canceled")
		return
	}
	report := found.report
	if report.Quorum.OK { // without it, what a caller may read is not known
		report.Findings = report.Findings.WithServices(s.readableBy(r, found.services))
	}
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	w.Header().Set("Cache-Control", "no-store")
	reply.JSON(w, http.StatusOK, report, "\n")
}

func (s *Server) examine() (found result) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var reading sync.WaitGroup
	reading.Go(func() { found.services, _ = s.surveys.get(context.WithoutCancel(ctx)) }) // it ends by itself
	var list []doctor.Identity
	for _, m := range s.backend.Members() {
		list = append(list, doctor.Identity{
			ID: strconv.FormatUint(m.ID, 16), Name: m.Name, IsLearner: m.IsLearner,
			PeerURLs: append([]string{}, m.PeerURLs...), ClientURLs: append([]string{}, m.ClientURLs...),
		})
	}
	found.report = doctor.Examine(ctx, s.self, list, s.fetch)
	reading.Wait()
	return found
}

// fetch returns the responses of a member, or an error in the words of a finding.
func (s *Server) fetch(ctx context.Context, id string) (responses doctor.Responses, err error) {
	text, err := s.fetchText(ctx, id)
	switch {
	case err == nil:
		err = json.Unmarshal(text, &responses)
		return responses, err
	case errors.Is(err, cluster.ErrNotServing):
		return nil, doctor.ErrStarting
	case ctx.Err() != nil:
		return nil, fmt.Errorf("it has not answered within %s", patience)
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" { // it names the address, and needs no more
		return nil, failed
	}
	return nil, err
}

func (s *Server) fetchText(ctx context.Context, id string) ([]byte, error) {
	if id == s.self {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ownPatience)
		defer cancel()
		return s.own.get(ctx)
	}
	member, err := strconv.ParseUint(id, 16, 64)
	if err != nil {
		return nil, err
	}
	return s.backend.FetchReport(ctx, member)
}
