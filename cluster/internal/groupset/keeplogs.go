package groupset

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// A member that catches up asks all members to keep their logs. The leader may change meanwhile, and no leader hears
// from a member that fetches a damaged store.

// NoStore is the group number of a request for a store that only asks to keep the logs. Earlier releases reject it.
const NoStore = -1

const (
	askInterval = catchup.Absence / 6
	askDelay    = time.Second // a snapshot that takes less is not worth asking
)

// askToKeepLogs ignores errors, which cost at most another snapshot.
func (s *Set) askToKeepLogs(ctx context.Context, peerURLs []string) {
	var wg sync.WaitGroup
	for _, u := range peerURLs {
		wg.Go(func() {
			if in, err := s.Members.Transport.FetchStore(ctx, u, NoStore); err == nil {
				in.Close()
			}
		})
	}
	wg.Wait()
}

// askWhileCatchingUp asks from the beginning of each snapshot until this member has caught up, but only while it
// advances. It returns when ctx ends.
func (s *Set) askWhileCatchingUp(ctx context.Context) {
	for {
		select {
		case <-s.Transfers.Incoming:
		case <-ctx.Done():
			return
		}
		var asked uint64
		for pause := askDelay; ctxtime.Sleep(ctx, pause); pause = askInterval {
			position, behind := s.catchUpPosition(ctx)
			if !behind {
				break
			}
			if position != asked {
				var urls []string
				for _, m := range s.Members.Directory.Others() {
					urls = append(urls, m.PeerURLs...)
				}
				s.askToKeepLogs(ctx, urls)
				asked = position
			}
		}
	}
}

// catchUpPosition returns a number that changes while this member catches up, and whether it is still behind.
func (s *Set) catchUpPosition(ctx context.Context) (position uint64, behind bool) {
	for _, p := range s.Transfers.Active() {
		if p.Step != catchup.Send {
			position, behind = position+uint64(p.Bytes), true
		}
	}
	if behind {
		return position, true
	}
	groups, _ := s.Running()
	if i := slices.IndexFunc(groups, func(g *Group) bool { return g.ReadIndex(ctx) != nil }); i >= 0 {
		_, position = groups[i].Store.Position()
		return position, true
	}
	return 0, false
}

// storeFetcher is a groupstore.Transport that shows its progress, and makes the leaders keep their logs.
type storeFetcher struct {
	set   *Set
	group groupid.Entry
}

// FetchStore implements groupstore.Transport.
func (f storeFetcher) FetchStore(ctx context.Context, peerURL string, group int) (io.ReadCloser, error) {
	ctx, stop := context.WithCancel(ctx)
	in, err := f.set.Members.Transport.FetchStore(ctx, peerURL, group)
	if err != nil {
		stop()
		return nil, err
	}
	r := &fetchedStore{in: in, stop: stop, transfer: f.set.Transfers.Begin(catchup.Progress{Step: catchup.Receive, Group: f.group})}
	r.announcing.Go(func() {
		for more := true; more; more = ctxtime.Sleep(ctx, askInterval) {
			f.set.askToKeepLogs(ctx, f.set.RebuildFrom)
		}
	})
	return r, nil
}

type fetchedStore struct {
	in       io.ReadCloser
	transfer *catchup.Transfer

	stop       context.CancelFunc
	announcing sync.WaitGroup
}

func (r *fetchedStore) Read(b []byte) (int, error) { return io.TeeReader(r.in, r.transfer).Read(b) }

func (r *fetchedStore) Close() error {
	// A store reads no further than the last byte of its snapshot.
	defer time.AfterFunc(time.Second, r.stop).Stop()
	_, err := r.in.Read(make([]byte, 1))
	r.transfer.End(errors.Is(err, io.EOF))
	r.stop()
	r.announcing.Wait()
	return r.in.Close()
}
