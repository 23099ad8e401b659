package kvclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

func (s *v3) times() cli.V3Times { return cli.V3Times{Client: s.client, Timeout: s.timeout} }

func (s *v3) IndexAt(ctx context.Context, root string, at time.Time) (uint64, error) {
	revision, err := s.times().IndexAt(ctx, root, at)
	if IsDenied(err) { // see list
		return s.times().IndexAt(ctx, treefile.Below(root), at)
	}
	return revision, err
}

// History reads each version at the revision before the next one, so that it holds only one at a time.
// Only a watch tells when a missing key was deleted.
func (s *v3) History(ctx context.Context, key string, withTimes bool) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		err := s.history(ctx, key, func(n treefile.Node, action string, number int64) bool {
			var made *time.Time
			if withTimes {
				var err error
				if made, err = s.times().TimeOf(ctx, key, revisionOf(n.Index)); err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
					yield(Version{}, err)
					return false
				}
			}
			return yield(Version{
				Index: n.Index, Action: action, Value: n.Value, Number: number, Lease: n.Lease, Time: made,
				JSON: v3JSON{DumpNode: treefile.DumpOf(n), Action: action, ModRevision: n.Index, Version: number, Time: made},
			}, nil)
		})
		if err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
			yield(Version{}, err)
		}
	}
}

// HistoryStart searches for the lowest revision that can be read. Unlike a watch, that gives an answer with any etcd.
func (s *v3) HistoryStart(ctx context.Context, key string) (*client.HistoryStart, error) {
	now, err := s.get(ctx, key, clientv3.WithCountOnly())
	if err != nil {
		return nil, err
	}
	low, high := int64(1), now.Header.Revision
	for at := low; low < high; at = low + (high-low)/2 {
		switch _, err := s.get(ctx, key, clientv3.WithCountOnly(), clientv3.WithRev(at)); {
		case err == nil:
			high = at
		case errors.Is(err, rpctypes.ErrCompacted):
			low = at + 1
		default:
			return nil, err
		}
	}
	if low == 1 {
		return &client.HistoryStart{}, nil
	}
	made, _ := s.times().TimeOf(ctx, key, low) // the revision alone is an answer too
	return &client.HistoryStart{Index: uint64(low), Time: made}, nil
}

func (s *v3) history(ctx context.Context, key string, visit func(n treefile.Node, action string, number int64) bool) error {
	var deletions []int64 // nil until they are needed
	for at := int64(0); ; {
		r, err := s.get(ctx, key, clientv3.WithRev(at))
		if err != nil {
			return err
		}
		if len(r.Kvs) > 0 {
			if at = r.Kvs[0].ModRevision - 1; !visit(v3Node(r.Kvs[0]), "put", r.Kvs[0].Version) || at < 1 {
				return nil
			}
			continue
		}
		if at = cmp.Or(at, r.Header.Revision); deletions == nil {
			if deletions, err = s.deletions(ctx, key, at); err != nil {
				return err
			}
		}
		earlier, _ := slices.BinarySearch(deletions, at+1)
		if earlier == 0 || !visit(treefile.Node{Key: key, Index: uint64(deletions[earlier-1])}, "delete", 0) {
			return nil
		}
		at = deletions[earlier-1] - 1
	}
}

// deletions returns the revisions, from the last compaction to at least until, that have deleted key.
func (s *v3) deletions(ctx context.Context, key string, until int64) ([]int64, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	if version := s.version(ctx); reportsProgressEarly(version) {
		s.warnf("Warning: etcd %s does not say when a watch has caught up, so deletions and the versions before them may be missing.", version)
	}
	found := []int64{}
	for from := int64(1); from <= until; {
		for r, err := range s.watch(ctx, only(key), true, clientv3.WithRev(from), clientv3.WithFilterPut()) {
			if r.CompactRevision != 0 {
				from = r.CompactRevision
				break
			}
			if err != nil {
				return nil, fmt.Errorf("cannot read the earlier deletions: %w", err)
			}
			for _, e := range r.Events {
				found = append(found, e.Kv.ModRevision)
			}
			if r.IsProgressNotify() && r.Header.Revision >= until {
				return found, nil
			}
		}
	}
	return found, nil
}

// version returns the version of etcd that the server reports, or "".
func (s *v3) version(ctx context.Context) string {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	status, _ := pb.NewMaintenanceClient(s.client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	return status.GetVersion()
}

// reportsProgressEarly reports whether a version of etcd responds to a progress request ahead of the
// events (docs/internals/v3-contract.md §11).
func reportsProgressEarly(version string) bool {
	var minor, patch int
	_, err := fmt.Sscanf(version, "3.%d.%d", &minor, &patch)
	return err == nil && (minor < 4 || minor == 4 && patch < 31 || minor == 5 && patch < 13)
}
