package coord

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// DefaultTTL is used where a TTL is 0.
const DefaultTTL = 15 * time.Second

// cleanupTimeout limits the removal of a key that a failed call has created.
const cleanupTimeout = 20 * time.Second

var (
	// ErrLost says that the key of a lease is gone, or could not be renewed in time.
	ErrLost = errors.New("the lease is lost")
	// ErrReleased says that the holder has ended the lease.
	ErrReleased = errors.New("the lease is released")
	// ErrRemoved is the ErrLost of a key that is gone.
	ErrRemoved = fmt.Errorf("%w: its key has expired or was removed", ErrLost)

	errNotRenewed = fmt.Errorf("%w: it was not renewed in time", ErrLost)
)

// Entry is a key with a TTL that somebody holds. Each pair of key and value is created by one
// attempt only, so that a delayed write cannot bring back an entry that has ended.
type Entry struct {
	Store
	Key   string
	Value string // if it is not empty, only a key with this value is the entry
	TTL   time.Duration
}

// Read returns the key, or ErrRemoved.
func (e Entry) Read(ctx context.Context) (Node, error) {
	page, err := e.Get(ctx, e.Key, Read{Limit: 1})
	if err == nil && (!page.Found || e.Value != "" && page.Node.Value != e.Value) {
		err = ErrRemoved
	}
	return page.Node, err
}

// Refresh restarts the TTL, and returns the key. It makes one attempt.
func (e Entry) Refresh(ctx context.Context) (Node, error) {
	nodes, err := e.Keys.Do(ctx, e.refresh())
	if err != nil {
		return Node{}, e.orRemoved(err)
	}
	return nodes[0], nil
}

// prolong is Refresh for a caller that has written the key or read its record. It never shortens the TTL, even if
// its write is applied late: a holder may have got a longer TTL since, and relies on it.
func (e Entry) prolong(ctx context.Context) (Node, error) {
	page, err := e.Get(ctx, e.Key, Read{Limit: 1, Stale: true})
	n := page.Node
	if err == nil && (!page.Found || n.TTL > Seconds(e.TTL)) { // no write will confirm that
		n, err = e.Read(ctx)
	}
	for ; err == nil && n.TTL <= Seconds(e.TTL); n, err = e.Read(ctx) {
		if n, err = e.refreshAt(ctx, n.Modified); e.cause(err).Reason != Changed {
			break
		}
	}
	return n, e.orRemoved(err)
}

// refreshAt restarts the TTL if the key was last written at an index.
func (e Entry) refreshAt(ctx context.Context, modified uint64) (Node, error) {
	op := e.refresh()
	op.PrevIndex = modified
	nodes, err := e.Keys.Do(ctx, op)
	if err != nil {
		return Node{}, err
	}
	return nodes[0], nil
}

func (e Entry) refresh() Op {
	return Op{Kind: Update, Key: e.Key, TTL: e.TTL, Refresh: true, PrevValue: &e.Value}
}

// Guard returns the check that the entry exists.
func (e Entry) Guard() Op { return Op{Kind: Check, Key: e.Key, PrevValue: &e.Value} }

func (e Entry) removal() Op { return Op{Kind: Delete, Key: e.Key, PrevValue: &e.Value} }

// Remove deletes the key. It returns ErrRemoved if the key was gone.
func (e Entry) Remove(ctx context.Context) error { return e.orRemoved(e.Write(ctx, e.removal())) }

// CleanUp removes the key even if ctx has ended. If that fails, the TTL does it.
func (e Entry) CleanUp(ctx context.Context) {
	ctx, cancel := e.cleanupContext(ctx)
	defer cancel()
	_ = e.Remove(ctx)
}

func (e Entry) cleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), min(e.TTL, cleanupTimeout))
}

func (s Store) orRemoved(err error) error {
	if s.cause(err).Gone() {
		return ErrRemoved
	}
	return err
}

// checkTTL returns the TTL to use.
func checkTTL(ttl time.Duration) (time.Duration, error) {
	if ttl = cmp.Or(ttl, DefaultTTL); ttl < time.Second {
		return 0, fmt.Errorf("a TTL of %s is too short; the least is 1s", ttl)
	}
	return ttl, nil
}

// newID returns a random name that tells a TTL, such as "K3XQ…-15s". A key forgets the TTL that it was
// given, and whoever renews it by its name must know. contender.TTLIn reads it.
func newID(ttl time.Duration) string {
	return rand.Text() + "-" + strconv.FormatInt(Seconds(ttl), 10) + "s"
}

// numberIn returns the positive number that follows marker at the end of a key's name, or 0.
func numberIn(key, marker string) int {
	_, digits, found := strings.Cut(nameOf(key), marker)
	if !found {
		return 0
	}
	if n, err := strconv.Atoi(digits); err == nil && n > 0 {
		return n
	}
	return 0
}
