package coordinate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// holder implements the steps that lock, elect and queue pop share: wait for a lease, run a command
// under it, release it.
type holder struct {
	app     *cli.App
	command child.Command
	ttl     ttlFlag
	wait    time.Duration
}

func (h *holder) bind(cmd *cobra.Command) {
	h.command.Bind(cmd)
	h.ttl.Duration = recipe.DefaultTTL
	cmd.Flags().Var(&h.ttl, "ttl", "time after which a dead holder is replaced")
	cmd.Flags().DurationVar(&h.wait, "wait", 0, "give up after this time with exit code 75; 0 tries once (default: no limit)")
}

// acquire calls block for as long as --wait allows, or try if that is 0.
func acquire[T any](cmd *cobra.Command, h *holder, block, try func(context.Context) (T, error)) (T, error) {
	if !cmd.Flags().Changed("wait") {
		return block(cmd.Context())
	}
	if h.wait > 0 {
		ctx, cancel := context.WithTimeout(cmd.Context(), h.wait)
		defer cancel()
		if result, err := block(ctx); !errors.Is(err, context.DeadlineExceeded) {
			return result, err
		}
	}
	// After a time-out, this tells a busy lock from a cluster that does not answer.
	ctx, cancel := h.app.Bounded(cmd.Context())
	defer cancel()
	result, err := try(ctx)
	if errors.Is(err, recipe.ErrLocked) || errors.Is(err, recipe.ErrEmpty) {
		err = cli.Failf(exitNotAcquired, "%w; try again, or with a longer --wait", err)
	}
	return result, err
}

// run runs the command, and stops it when ctx ends or the lease is lost.
func (h *holder) run(ctx context.Context, lease *recipe.Lease, stdin io.Reader, env ...string) error {
	env = append(env, fmt.Sprint("WITAN_FENCING_TOKEN=", lease.Token()), "WITAN_LEASE_KEY="+lease.Key())
	p, err := h.command.Start(h.app, stdin, append(os.Environ(), env...))
	if err != nil {
		return err
	}
	// A lease that cannot be renewed ends a fifth of its TTL before another holder can start.
	stopInTime := sync.OnceFunc(func() { p.Stop(min(h.ttl.Duration/10, h.command.KillTimeout)) })
	defer context.AfterFunc(lease.Context(), stopInTime)()
	select {
	case <-p.Done():
	case <-ctx.Done():
		p.Stop(h.command.KillTimeout)
	}
	if err := lease.Err(); err != nil {
		stopInTime() // also waits for the rest of the process group
		return lost(err)
	}
	return p.Wait()
}

// release releases the lease, also after an interrupt.
func (h *holder) release(ctx context.Context, lease *recipe.Lease) {
	ctx, cancel := h.app.Bounded(context.WithoutCancel(ctx))
	defer cancel()
	ctx, cancelAtExpiry := context.WithTimeout(ctx, h.ttl.Duration)
	defer cancelAtExpiry()
	if err := lease.Release(ctx); err != nil {
		h.app.Warnf("%s stays until its TTL is over: %v", lease.Key(), err)
	}
}

// lost gives the loss of a lease its exit code, and leaves other errors as they are.
func lost(err error) error {
	if errors.Is(err, recipe.ErrLost) {
		return cli.Failf(exitLost, "%w; another holder may have taken over, a longer --ttl survives longer pauses", err)
	}
	return err
}
