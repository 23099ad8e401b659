package coordinate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// heldLease is a *recipe.Lease of v2, or a *v3Lease of v3.
type heldLease interface {
	Key() string
	Token() uint64
	Deadline() time.Time
	Context() context.Context
	Err() error
	Release(context.Context) error
}

// holder implements the steps that lock, elect and queue pop share: wait for a lease, run a command
// under it, release it.
type holder struct {
	app     *cli.App
	command child.Command
	ttl     cli.TTL
	wait    time.Duration

	cooldown cooldown // only lock has it
	// awaitsMembers is set for elect and queue pop, which services run. lock is often run by cron, whose jobs would pile up.
	awaitsMembers bool
}

func (h *holder) bind(cmd *cobra.Command, ttl time.Duration) {
	h.command.Bind(cmd)
	h.ttl.Duration = ttl
	cmd.Flags().Var(&h.ttl, "ttl", "time after which a dead holder is replaced")
	cmd.Flags().DurationVar(&h.wait, "wait", 0, "give up after this time and exit with status 75; 0 tries once (default: no limit)")
}

// connect calls dial, again and again if the command waits for members and --wait sets no limit.
func connect[T any](cmd *cobra.Command, h *holder, dial func(context.Context) (T, error)) (T, error) {
	h.app.KeepRunning()
	if h.awaitsMembers && !cmd.Flags().Changed("wait") {
		return cli.AwaitMembers(cmd.Context(), h.app, dial)
	}
	return dial(cmd.Context())
}

// acquire calls block for as long as --wait allows, or try if that is 0.
func acquire[T any](cmd *cobra.Command, h *holder, block, try func(context.Context) (T, error)) (T, error) {
	block = unlessStarted(h, block)
	try = unlessStarted(h, try)
	if !cmd.Flags().Changed("wait") {
		return child.Suspendable(cmd.Context(), block)
	}
	if h.wait > 0 {
		ctx, cancel := context.WithTimeout(cmd.Context(), h.wait)
		defer cancel()
		if result, err := child.Suspendable(ctx, block); !errors.Is(err, context.DeadlineExceeded) {
			return result, err
		}
	}
	// After a time-out, this tells a busy lock from a cluster that does not respond.
	ctx, cancel := h.app.Bounded(cmd.Context())
	defer cancel()
	result, err := try(ctx)
	if errors.Is(err, recipe.ErrLocked) || errors.Is(err, recipe.ErrEmpty) {
		err = cli.Failf(exitNotAcquired, "%w; try again, or with a longer --wait", err)
	}
	return result, err
}

// run runs the command, and stops it when ctx ends or the lease is lost. When it returns, the
// lease protects no process any more.
func (h *holder) run(ctx context.Context, lease heldLease, stdin io.Reader, env ...string) error {
	if err := cmp.Or(ctx.Err(), lease.Err()); err != nil {
		return lost(err)
	}
	if err := h.startCooldown(ctx, lease); err != nil {
		return err
	}
	env = append(env, fmt.Sprint("WITAN_FENCING_TOKEN=", lease.Token()), "WITAN_LEASE_KEY="+lease.Key())
	// A lease that cannot be renewed ends a fifth of its TTL before another holder can start.
	grace := min(h.ttl.Duration/10, h.command.KillTimeout)
	p, err := h.command.Start(h.app, stdin, append(os.Environ(), env...), &child.Lease{Deadline: lease.Deadline, Grace: grace, Poll: h.ttl.Duration / 50})
	if err != nil {
		return lost(err)
	}
	defer context.AfterFunc(lease.Context(), func() { p.Stop(grace) })()
	h.command.Await(ctx, h.app, p)
	return lost(cmp.Or(lease.Err(), p.Wait()))
}

// release releases the lease, and warns if that fails.
func (h *holder) release(ctx context.Context, lease heldLease) {
	if err := h.giveBack(ctx, lease); err != nil {
		h.app.Warnf("%s stays until its TTL expires: %s", lease.Key(), cli.Message(err))
	}
}

// giveBack releases the lease, also after an interrupt.
func (h *holder) giveBack(ctx context.Context, lease heldLease) error {
	ctx, cancel := h.app.Bounded(context.WithoutCancel(ctx))
	defer cancel()
	ctx, cancelAtExpiry := context.WithTimeout(ctx, h.ttl.Duration)
	defer cancelAtExpiry()
	return lease.Release(ctx)
}

// lost gives the loss of a lease its exit code, and leaves other errors as they are.
func lost(err error) error {
	if errors.Is(err, child.ErrExpired) {
		err = fmt.Errorf("%w: %w", recipe.ErrLost, err)
	}
	switch {
	case !errors.Is(err, recipe.ErrLost):
		return err
	case kvclient.IsDenied(err):
		return cli.Failf(exitLost, "%w; another holder may have taken over", err)
	default:
		return cli.Failf(exitLost, "%w; another holder may have taken over, a longer --ttl survives longer pauses", err)
	}
}
