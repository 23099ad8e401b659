// Package catchup follows the members that are behind. [Followers] says which part of a raft log they
// still need, and [Transfers] shows the snapshots that are on their way.
package catchup

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// logInterval is the time between two lines on the progress of a transfer.
const logInterval = 10 * time.Second

// Step is what this member does with a snapshot. The names appear in the log and in metrics.
type Step string

// The steps.
const (
	Send    Step = "send"
	Receive Step = "receive"
	Install Step = "install"
)

// Progress is the state of one step of a transfer.
type Progress struct {
	Step  Step
	Group groupid.Entry
	Peer  uint64 // the other member, or 0 if there is none or it is unknown
	Bytes int64
	Total int64 // an estimate, because a snapshot is streamed; 0 if there is none
}

// Transfers lists the transfers of one member, and logs them. It is safe for concurrent use.
type Transfers struct {
	Log zerolog.Logger
	// Waiting gets the progress of incoming snapshots in words. It must not block.
	Waiting func(what string)
	// Incoming is woken when this member begins to receive or install a snapshot.
	Incoming wakeup.Signal

	mu     sync.Mutex // also guards the fields of each Transfer
	active []*Transfer
}

// Transfer is one step in progress.
type Transfer struct {
	list          *Transfers
	progress      Progress
	begun, logged time.Time
}

// Begin adds a transfer. The caller must call its End.
func (l *Transfers) Begin(p Progress) *Transfer {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := &Transfer{list: l, progress: p, begun: time.Now(), logged: time.Now()}
	l.active = append(l.active, t)
	l.Log.Info().Func(t.fields).Msg("a snapshot transfer begins")
	if p.Step != Send {
		l.Incoming.Wake()
	}
	return t
}

// Write counts bytes of the snapshot. It never fails.
func (t *Transfer) Write(b []byte) (int, error) {
	l, p := t.list, &t.progress
	l.mu.Lock()
	defer l.mu.Unlock()
	before := p.Bytes
	if p.Bytes += int64(len(b)); p.Bytes > p.Total {
		p.Total = 0
	}
	if p.Step != Send && p.Bytes>>20 != before>>20 {
		l.Waiting(fmt.Sprintf("it %ss a snapshot of group %s: %s", p.Step, p.Group.Name(), p.amount()))
	}
	if time.Since(t.logged) >= logInterval {
		t.logged = time.Now()
		l.Log.Info().Func(t.fields).Msg("a snapshot transfer is in progress")
	}
	return len(b), nil
}

// End removes the transfer from its list.
func (t *Transfer) End(complete bool) {
	l := t.list
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active = slices.DeleteFunc(l.active, func(other *Transfer) bool { return other == t })
	if t.progress.Step != Send {
		l.Waiting("it catches up with its cluster")
	}
	if complete {
		t.progress.Total = t.progress.Bytes
	}
	l.Log.Info().Func(t.fields).Bool("complete", complete).Dur("took", time.Since(t.begun)).Msg("a snapshot transfer has ended")
}

func (t *Transfer) fields(e *zerolog.Event) {
	p := t.progress
	e.Str("step", string(p.Step)).Any("group", p.Group.Label())
	if p.Peer != 0 {
		e.Str("member", strconv.FormatUint(p.Peer, 16))
	}
	if e.Int64("bytes", p.Bytes); p.Total > 0 {
		e.Int64("total", p.Total)
	}
}

func (p Progress) amount() string {
	if p.Total == 0 {
		return humanize.IBytes(uint64(p.Bytes)) + " so far"
	}
	return humanize.IBytes(uint64(p.Bytes)) + " of " + humanize.IBytes(uint64(p.Total))
}

// Active returns the newest transfer for each step, group and peer. An older transfer has lost its connection.
func (l *Transfers) Active() (list []Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range slices.Backward(l.active) {
		p := t.progress
		if !slices.ContainsFunc(list, func(o Progress) bool { return o.Step == p.Step && o.Group == p.Group && o.Peer == p.Peer }) {
			list = append(list, p)
		}
	}
	return list
}
