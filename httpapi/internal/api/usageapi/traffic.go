package usageapi

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/sampling"
)

// patience is how much longer than its sample another member may take.
const patience = 2 * time.Second

// traffic samples all members at the same time.
func (s *Server) traffic(r *http.Request) (any, error) {
	query, err := parseQuery(r, "duration", "sort", "limit")
	limit, badLimit := number(query, "limit", defaultLimit, sampling.MaxRows)
	if err = cmp.Or(err, badLimit); err != nil {
		return nil, err
	}
	d, err := rest.Duration(cmp.Or(query.Get("duration"), "5s"))
	if err != nil || d < sampling.MinDuration || d > sampling.MaxDuration {
		return nil, apierror.Newf(apierror.Invalid, "duration must be from %s to %s", sampling.MinDuration, sampling.MaxDuration)
	}
	by := sampling.Orders[cmp.Or(query.Get("sort"), "share")]
	if by == nil {
		return nil, apierror.New(apierror.Invalid, "sort must be share, requests, bytes, time or watches")
	}
	members := s.member.Members()
	samples := make([]*sampling.Sample, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { samples[i] = s.sample(r.Context(), m.ID, d) })
	}
	asking.Wait()
	report := sampling.Report{Seconds: d.Seconds()}
	for i, m := range members {
		report.Rows = append(report.Rows, samples[i].Rows...)
		report.Members = append(report.Members, sampling.Member{
			ID: strconv.FormatUint(m.ID, 16), Name: m.Name, Error: samples[i].Error, Counts: sampling.Total(samples[i].Rows),
		})
	}
	report.Rows = sampling.Merge(report.Rows, limit, by)
	return report, s.config.Guard.CheckRoot(r) // the caller may have lost the role meanwhile
}

func (s *Server) sample(ctx context.Context, member uint64, d time.Duration) *sampling.Sample {
	if member == s.member.Status().ID {
		return s.config.Monitor.Sample(ctx, d)
	}
	ctx, cancel := context.WithTimeout(ctx, d+patience)
	defer cancel()
	sample, err := s.member.FetchSample(ctx, member, d)
	switch {
	case err == nil:
		return sample
	case ctx.Err() != nil:
		return &sampling.Sample{Error: "it has not responded in time"}
	}
	return &sampling.Sample{Error: err.Error()}
}

func (s *Server) rejectTraffic(w http.ResponseWriter, r *http.Request, err error) {
	reply.RejectWithMessage(w, r, s.config.Failures.Rejection(r, err))
}
