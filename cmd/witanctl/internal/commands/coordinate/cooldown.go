package coordinate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// A lock prevents overlap, but not repetition: when cron starts a short job on three hosts, each gets the lock in turn.
// With --cooldown, the holder first creates a mark that expires by itself, and only its creator runs the command.
//
// The mark is created under the lock, so that a client that gives up waiting leaves none. Reading it earlier only saves
// the wait.

// markPollInterval is how often a waiter looks for the mark, and a holder tries to create it.
const markPollInterval = time.Second

const cooldownHelp = `A lock prevents overlap, but not repetition. To run a cron job on only one host,
add --cooldown with half of cron's period. If anyone has started the command
within that time, even if it then failed, witanctl says who and exits with 0.`

// v2MarkKey is inside the lock's directory, so that a role for the lock covers it. Every key with a TTL that a listing
// shows there counts as a contender, so it is hidden.
func v2MarkKey(dir string) string { return dir + contender.V2Cooldown }

// v3MarkKey is beside the lock, because etcd's clients wait for every key that begins with "NAME/".
func v3MarkKey(name string) string { return name + contender.V3Cooldown }

// cooldown is the flag --cooldown. Without the flag, its methods do nothing.
type cooldown struct {
	cli.TTL
	keys kvclient.Client
	key  string // of the mark
}

// startedError says that the command must not run, because a mark exists.
type startedError struct{ mark *treefile.Node }

func (e *startedError) Error() string {
	return fmt.Sprintf("the command was already started by %s; to run it again before the cooldown ends, delete %s",
		cli.Printable(e.mark.Value), cli.Printable(e.mark.Key))
}

// bindCooldown adds the flag to a command whose RunE is set, and makes a *startedError a success.
func (h *holder) bindCooldown(cmd *cobra.Command) {
	cmd.Flags().Var(&h.cooldown.TTL, "cooldown", "skip the command if anyone has started it within this time")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if h.cooldown.given() && !h.command.Given() {
			return cli.Usagef("--cooldown needs a command: lock --cooldown 30m NAME -- COMMAND")
		}
		err := run(cmd, args)
		if started, ok := errors.AsType[*startedError](err); ok {
			h.app.Warnf("Skipped: %v.", started)
			return nil
		}
		return err
	}
}

func (c *cooldown) given() bool { return c.Duration > 0 }

// readMark returns the mark, or nil.
func (h *holder) readMark(ctx context.Context) (*treefile.Node, error) {
	ctx, cancel := h.app.Bounded(ctx)
	defer cancel()
	return h.cooldown.keys.Get(ctx, h.cooldown.key)
}

// findMark returns a *startedError, or nil if it cannot see a mark. A failed read is left to startCooldown, so that
// the client waits through an outage as any other does.
func (h *holder) findMark(ctx context.Context) error {
	if mark, _ := h.readMark(ctx); mark != nil && expires(mark) {
		return &startedError{mark}
	}
	return nil
}

// unlessStarted makes an attempt to get the lock fail with a *startedError as soon as there is a mark. Otherwise a
// waiter would outlast the cooldown of a long job, and then repeat that job.
func unlessStarted[T any](h *holder, contend func(context.Context) (T, error)) func(context.Context) (T, error) {
	if !h.cooldown.given() {
		return contend
	}
	return func(ctx context.Context) (lease T, err error) {
		if err := h.findMark(ctx); err != nil {
			return lease, err
		}
		waiting, stop := context.WithCancelCause(ctx)
		defer stop(nil)
		go func() {
			for ctxtime.Sleep(waiting, markPollInterval) {
				if err := h.findMark(waiting); err != nil {
					stop(err)
				}
			}
		}()
		if lease, err = contend(waiting); err == nil {
			return lease, nil
		}
		if started, ok := errors.AsType[*startedError](context.Cause(waiting)); ok {
			return lease, started
		}
		if errors.Is(err, recipe.ErrLocked) { // cron starts all hosts at once, so the holder may be about to create the mark
			ctxtime.Sleep(ctx, markPollInterval)
		}
		if started := h.findMark(ctx); started != nil {
			return lease, started
		}
		return lease, err
	}
}

// startCooldown creates the mark, or returns a *startedError. It tries for as long as the lock is held, because a mark
// whose response was lost would keep every host from running the command.
func (h *holder) startCooldown(ctx context.Context, lease heldLease) error {
	if !h.cooldown.given() {
		return nil
	}
	own := &treefile.Node{
		Key:   h.cooldown.key,
		Value: fmt.Sprintf("%s, at %s", describeProcess(), timefmt.Format(time.Now().Truncate(time.Millisecond), time.Local)),
		TTL:   coord.Seconds(h.cooldown.Duration),
	}
	for {
		err := h.createMark(ctx, own)
		if !errors.Is(err, kvclient.ErrChanged) && !kvclient.IsTemporary(err) {
			return err
		}
		if !ctxtime.Sleep(ctx, markPollInterval) {
			return err
		}
		if err := lease.Err(); err != nil {
			return lost(err)
		}
	}
}

// createMark is one attempt of startCooldown. It fails with kvclient.ErrChanged if another mark has just expired.
func (h *holder) createMark(ctx context.Context, own *treefile.Node) error {
	bounded, cancel := h.app.Bounded(ctx)
	defer cancel()
	err := kvclient.ApplyAtomically(bounded, h.cooldown.keys, slices.Values([]undo.Step{{New: own}}))
	if err == nil {
		return nil
	}
	switch mark, readErr := h.readMark(ctx); {
	case readErr != nil:
		return fmt.Errorf("cannot start the cooldown: %w", readErr)
	case mark == nil:
		return fmt.Errorf("cannot start the cooldown: %w", err)
	case mark.Value == own.Value:
		return nil
	case !expires(mark): // it would skip the command for ever
		return fmt.Errorf("--cooldown needs the key %s, which is in use and does not expire; delete it, or rename the lock", cli.Printable(own.Key))
	default:
		return &startedError{mark}
	}
}

func expires(n *treefile.Node) bool { return n.TTL > 0 || n.Lease != 0 }

// describeProcess returns what other clients are told about this one.
func describeProcess() string {
	host, _ := os.Hostname()
	return fmt.Sprintf("%s, pid %d", host, os.Getpid())
}
