package harness

import (
	"context"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// CheckReplicas waits until all members have applied the same entries and compares their state: by
// running hash for witan, by local listings for etcd.
func (r *Run) CheckReplicas(ctx context.Context) {
	if r.Config.Members == 1 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.Allow(ConvergeTimeout))
	defer cancel()
	compare := r.sampleListings
	if r.Config.Kind == procs.Witan {
		compare = r.sampleHashes
	}
	var samples samples
	for {
		together, err := compare(ctx, &samples)
		if together {
			break
		}
		if Sleep(ctx, 50*time.Millisecond) != nil {
			r.Report.Violate(check.Violation{Check: "hash", Detail: "the replicas did not come to the same position", Evidence: errorText(err)})
			break
		}
	}
	found, hashes := check.Digests(samples.digests)
	r.Report.Violate(found...)
	r.Report.Count("hash pairs", hashes)
	found, listings := check.Listings(samples.listings)
	r.Report.Violate(found...)
	r.Report.Count("listing pairs", listings)
	if hashes+listings == 0 {
		r.Report.MarkInconclusive("no two replicas could be compared")
	}
}

// samples holds all observations of the replicas.
type samples struct {
	digests  []check.Digest
	listings []history.Listing
}

// sampleHashes samples every replica and reports whether the replicas of each group have been seen at
// the same raft index. That may take several samples: while the group clock runs, a distant member is always an entry behind.
func (r *Run) sampleHashes(ctx context.Context, s *samples) (bool, error) {
	digests, err := r.Subject.Digests(ctx)
	s.digests = append(s.digests, digests...)
	if err != nil {
		return false, err
	}
	type position struct {
		group     int
		raftIndex uint64
	}
	replicas, seen, together := map[int]int{}, map[position]map[string]bool{}, map[int]bool{}
	for _, d := range digests {
		replicas[d.Group]++
	}
	for _, d := range s.digests {
		p := position{d.Group, d.RaftIndex}
		if seen[p] == nil {
			seen[p] = map[string]bool{}
		}
		if seen[p][d.Member] = true; len(seen[p]) == replicas[d.Group] {
			together[d.Group] = true
		}
	}
	return len(together) >= max(len(replicas), r.Config.StoreGroups()), nil
}

// sampleListings takes a local listing from every member and reports whether all are at the same
// index.
func (r *Run) sampleListings(ctx context.Context, s *samples) (bool, error) {
	indexes := map[uint64]bool{}
	for _, url := range r.ClientURLs() {
		c := r.Endpoints.NewClient(url, HealTimeout)
		l, err := c.List(ctx, "/", false)
		c.Close()
		if err != nil {
			return false, err
		}
		s.listings = append(s.listings, l)
		indexes[l.Index] = true
	}
	return len(indexes) == 1, nil
}

func errorText(err error) []string {
	if err == nil {
		return nil
	}
	return []string{err.Error()}
}
