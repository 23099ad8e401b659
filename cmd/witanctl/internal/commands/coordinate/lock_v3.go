package coordinate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// The TTLs that etcdctl v3 uses.
const (
	v3LockTTL  = 10 * time.Second
	v3ElectTTL = time.Minute
)

// V3Commands returns lock and elect of etcdctl v3. They use clientv3's keys, and so
// exclude etcdctl, the Go client and the services Lock and Election.
func V3Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{v3LockCommand(app), v3ElectCommand(app)}
}

func v3LockCommand(app *cli.App) *cobra.Command {
	h := &holder{app: app}
	limit := countFlag(1)
	var passStdin bool
	cmd := &cobra.Command{
		Use:   "lock NAME [[--] COMMAND [ARG...]]",
		Short: "Hold a v3 lock while a command runs",
		Long: `Acquire the lock, waiting if necessary. Then run the command, release the lock,
and exit with the command's status. Without a command, print the lock's key and
hold the lock until interrupted.

The command receives the environment variables ETCD_LOCK_KEY, ETCD_LOCK_REV,
WITAN_LEASE_KEY and WITAN_FENCING_TOKEN. If the lock is lost, witanctl stops the
command and exits with status 76.

The command also receives standard input. Under the name etcdctl, as in etcd, it
receives input from a pipe or a file only if you pass --stdin.

` + cooldownHelp + `
It records the start in the key NAME.cooldown, which you must be allowed to use.`,
		Example: "  witanctl v3 lock migration -- ./migrate.sh --all\n  witanctl v3 lock schema -- psql < schema.sql",
		Args: func(_ *cobra.Command, own []string) error {
			if all := slices.Concat(own, h.command.Argv); len(all) > 0 {
				h.command.Argv = all[1:] // etcdctl needs no "--" before it
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.V3Args(1, math.MaxInt)(cmd, args); err != nil {
				return err
			}
			if limit > 1 {
				return cli.Usagef("a lock of v3 has one holder; --limit works on v2 only: witanctl --api 2 lock --limit %d %s", limit, cli.ShellQuote(args[0]))
			}
			return h.withV3Client(cmd, func(c *clientv3.Client) error { return h.v3Lock(cmd, c, args[0], passStdin) })
		},
	}
	h.bind(cmd, v3LockTTL)
	h.bindCooldown(cmd)
	// etcd's etcdctl passes no input, and a "while read" loop around it relies on that.
	cmd.Flags().BoolVar(&passStdin, "stdin", !app.IsEtcdctl(), "pass standard input to the command even if it is not a terminal")
	cmd.Flags().Var(&limit, "limit", "not supported: only a v2 lock can have several holders")
	cmd.Flags().Lookup("limit").Hidden = true
	return cmd
}

func (h *holder) withV3Client(cmd *cobra.Command, do func(*clientv3.Client) error) error {
	if !h.command.Given() {
		if err := output.Reject(h.app, cli.FormatTable); err != nil {
			return err
		}
	}
	c, err := connect(cmd, h, h.app.V3Client)
	if err != nil {
		return err
	}
	defer c.Close()
	return do(c)
}

func (h *holder) v3Lock(cmd *cobra.Command, c *clientv3.Client, name string, passStdin bool) error {
	lockWith := func(lock func(*concurrency.Mutex, context.Context) error) contest {
		return func(ctx context.Context, s *concurrency.Session) (string, int64, error) {
			mutex := concurrency.NewMutex(s, name)
			err := lock(mutex, ctx)
			if errors.Is(err, concurrency.ErrLocked) {
				err = recipe.ErrLocked
			}
			return mutex.Key(), mutex.Header().GetRevision(), err
		}
	}
	h.cooldown.keys = kvclient.V3(c, h.app.Connection.BulkTimeout(), h.app.Warnf)
	h.cooldown.key = v3MarkKey(name)
	var stdin io.Reader
	if passStdin || cli.IsTerminal(h.app.Stdin) {
		stdin = h.app.Stdin
	}
	return h.winAndRun(cmd, c, lockWith((*concurrency.Mutex).Lock), lockWith((*concurrency.Mutex).TryLock), stdin)
}

// winAndRun is holder.lock for v3: it wins a lock or an election, and holds it while the command runs.
func (h *holder) winAndRun(cmd *cobra.Command, c *clientv3.Client, block, try contest, stdin io.Reader) error {
	ctx := cmd.Context()
	s, err := acquire(cmd, h, h.rejoining(h.contend(c, block)), h.contend(c, try))
	if err != nil {
		return err
	}
	defer h.release(ctx, s)
	if !h.command.Given() {
		return h.hold(ctx, s)
	}
	return h.run(ctx, s, stdin, "ETCD_LOCK_KEY="+s.Key(), fmt.Sprint("ETCD_LOCK_REV=", s.revision))
}

// contend returns a function that wins a contest on a lease of its own, or leaves nothing behind.
func (h *holder) contend(c *clientv3.Client, enter contest) func(context.Context) (*v3Lease, error) {
	return func(ctx context.Context) (*v3Lease, error) {
		s, err := grantV3Lease(ctx, h.app, c, h.ttl.Duration)
		if err != nil {
			return nil, err
		}
		if err := s.win(ctx, enter); err != nil {
			_ = h.giveBack(ctx, s) // otherwise it expires
			return nil, err
		}
		return s, nil
	}
}

// rejoining makes a waiter join the line again if an outage has cost it its lease. It has held nothing yet, so it loses
// only its place.
func (h *holder) rejoining(contend func(context.Context) (*v3Lease, error)) func(context.Context) (*v3Lease, error) {
	return func(ctx context.Context) (*v3Lease, error) {
		s, err := contend(ctx)
		if !errors.Is(err, errNotRenewed) {
			return s, err
		}
		h.app.WarnOfFailure("Waiting again, with a new lease: %v.", err)
		for errors.Is(err, errNotRenewed) || kvclient.IsTemporary(err) {
			if !ctxtime.Sleep(ctx, time.Second) {
				return nil, ctx.Err()
			}
			s, err = contend(ctx)
		}
		return s, err
	}
}

// hold prints the key, and waits for an interrupt or the loss of the lease.
func (h *holder) hold(ctx context.Context, s *v3Lease) error {
	if err := output.Print(ctx, h.app, output.Range((*pb.RangeResponse)(s.held))); err != nil && ctx.Err() == nil {
		return err
	}
	select {
	case <-ctx.Done():
		return nil
	case <-s.Context().Done():
		return fmt.Errorf("session expired: %w", s.Err())
	}
}

func v3ElectCommand(app *cli.App) *cobra.Command {
	h := &holder{app: app, awaitsMembers: true}
	var listen bool
	cmd := &cobra.Command{
		Use:   "elect NAME {PROPOSAL [-- COMMAND [ARG...]] | --listen}",
		Short: "Become the leader of a v3 election, or watch who leads it",
		Long: `Wait to become the leader, run the command, resign, and exit with the command's
status. Without a command, print the key and the proposal, and remain the leader
until interrupted.

The command receives standard input and the same environment variables as with
"witanctl v3 lock". If leadership is lost, witanctl stops the command and exits
with status 76.`,
		Example: `  witanctl v3 elect scheduler 10.0.0.5:8080 -- ./scheduler
  witanctl v3 elect --listen scheduler`,
		Args: func(_ *cobra.Command, own []string) error {
			if len(own) < 2 {
				h.command.Argv = nil // "--" stands before a name or a proposal that begins with a dash
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			args = args[:len(args)-len(h.command.Argv)]
			if err := cli.V3Args(1, 2)(cmd, args); err != nil {
				return err
			}
			if listen != (len(args) == 1) {
				return cli.BadArgsf("give either a proposal or --listen")
			}
			return h.withV3Client(cmd, func(c *clientv3.Client) error {
				if listen {
					defer otherapi.Meanwhile(cmd.Context(), app, otherapi.Election(args[0], true))()
					if err := h.observe(cmd.Context(), c, args[0]); cmd.Context().Err() == nil {
						return err
					}
					return nil // an interruption is the normal end, at any step
				}
				return h.campaign(cmd, c, args[0], args[1])
			})
		},
	}
	h.bind(cmd, v3ElectTTL)
	cmd.Flags().BoolVarP(&listen, "listen", "l", false, "print the key and the proposal of each leader")
	return cmd
}

func (h *holder) campaign(cmd *cobra.Command, c *clientv3.Client, name, proposal string) error {
	block := func(ctx context.Context, s *concurrency.Session) (string, int64, error) {
		election := concurrency.NewElection(s, name)
		err := election.Campaign(ctx, proposal)
		return election.Key(), election.Rev(), err
	}
	// clientv3 has no campaign that does not wait. Its leader is the oldest key NAME/LEASE.
	try := func(ctx context.Context, s *concurrency.Session) (string, int64, error) {
		key := fmt.Sprintf("%s/%x", name, s.Lease())
		r, err := c.Txn(ctx).Then(clientv3.OpPut(key, proposal, clientv3.WithLease(s.Lease())), clientv3.OpGet(name+"/", clientv3.WithFirstCreate()...)).Commit()
		if err != nil {
			return "", 0, err
		}
		if oldest := r.Responses[1].GetResponseRange().GetKvs(); len(oldest) == 0 || string(oldest[0].Key) != key {
			err = recipe.ErrLocked
		}
		return key, r.Header.GetRevision(), err
	}
	return h.winAndRun(cmd, c, block, try, h.app.Stdin)
}

// observe prints each leader until it fails or ctx ends.
func (h *holder) observe(ctx context.Context, c *clientv3.Client, name string) error {
	// An observer needs no lease, but clientv3 has no election without one.
	s, err := concurrency.NewSession(c, concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	_ = s.Close() // otherwise it expires
	for leader := range concurrency.NewElection(s, name).Observe(ctx) {
		if err := output.Print(ctx, h.app, output.Range((*pb.RangeResponse)(leader))); err != nil {
			return err
		}
	}
	if h.app.CanResumeWatch(ctx, c, name+"/", clientv3.WithPrefix()) {
		return h.observe(ctx, c, name)
	}
	if ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("elect: observer lost: %w", h.app.WhyWatchEnded(ctx, c, name+"/", clientv3.WithPrefix()))
}
