package mirror

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// countInterval is how often make-mirror prints the number of its writes.
const countInterval = 30 * time.Second

// makeMirror holds the flags of etcdctl's make-mirror.
type makeMirror struct {
	to                     cli.Connection
	prefix, destPrefix     string
	noDestPrefix, insecure bool
	revision               uint64
	maxTxnOps              uint32
}

func makeMirrorCommand(app *cli.App) *cobra.Command {
	var m makeMirror
	cmd := &cobra.Command{
		Use:   "make-mirror DESTINATION",
		Short: "Copy v3 keys to another cluster continuously, as etcdctl does",
		Long: `Copy the keys from the cluster at --endpoints to DESTINATION, and then keep
copying their changes. The total number of writes is printed every 30 seconds.

As with etcdctl, leases are not copied, existing keys are overwritten without
confirmation, and keys that exist only at the destination are left in place. To
keep both sides identical, including leases, use 'witanctl v3 mirror', which can
also resume after an interruption. See docs/migrate.md.`,
		Example: `  witanctl make-mirror --endpoints main:2379 --prefix /app/ --dest-prefix /copy/ standby:2379`,
		RunE:    func(cmd *cobra.Command, args []string) error { return m.run(cmd.Context(), app, args) },
	}
	flags := cmd.Flags()
	flags.StringVar(&m.prefix, "prefix", "", "copy only the keys with this `prefix`")
	flags.StringVar(&m.destPrefix, "dest-prefix", "", "the `prefix` that replaces --prefix at the destination")
	flags.BoolVar(&m.noDestPrefix, "no-dest-prefix", false, "drop the prefix at the destination")
	flags.Uint64Var(&m.revision, "rev", 0, "skip the initial copy, and copy changes starting at this `revision`")
	flags.Uint32Var(&m.maxTxnOps, "max-txn-ops", kvclient.MaxTxnOps, "maximum number of operations per transaction at the destination")
	flags.StringVar(&m.to.CAFile, "dest-cacert", "", "`file` with the certificate authorities of the destination")
	flags.StringVar(&m.to.CertFile, "dest-cert", "", "`file` with the client certificate for the destination")
	flags.StringVar(&m.to.KeyFile, "dest-key", "", "`file` with the private key for --dest-cert")
	flags.BoolVar(&m.insecure, "dest-insecure-transport", true, "connect without TLS if the destination has no URL scheme, unless another flag enables TLS")
	flags.StringVar(&m.to.Username, "dest-user", "", "`user[:password]` at the destination")
	flags.StringVar(&m.to.Password, "dest-password", "", "`password` for --dest-user; with this flag, the user name may contain a colon")
	return cli.OnlyV3(cmd)
}

func (m *makeMirror) run(ctx context.Context, app *cli.App, args []string) error {
	switch {
	case len(args) != 1 || strings.TrimSpace(args[0]) == "":
		return cli.BadArgsf("make-mirror takes one destination argument")
	case m.noDestPrefix && m.destPrefix != "":
		return cli.BadArgsf("--dest-prefix and --no-dest-prefix exclude each other")
	case m.maxTxnOps == 0:
		return cli.BadArgsf("--max-txn-ops must be at least 1")
	case !m.noDestPrefix && m.destPrefix == "":
		m.destPrefix = m.prefix
	}
	m.to.Endpoints, m.to.RequireTLS = args, !m.insecure
	o := options{follow: true, fromV3: true, toV3: true, noLeases: true, keepExtra: true, silent: true, startAfter: max(m.revision, 1) - 1}
	destinationFlags := strings.NewReplacer("--endpoints", "DESTINATION", "--ca-file", "--dest-cacert", "--user", "--dest-user")
	c := &v3ends{
		copier:      &copier{options: o, app: app, progress: app.Progress()},
		source:      &v3side{role: role{"source", strings.NewReplacer()}, prefix: m.prefix},
		destination: &v3side{role: role{"destination", destinationFlags}, prefix: m.destPrefix},
	}
	c.destination.tooManyOps.Store(int64(m.maxTxnOps) + 1)

	var counter sync.WaitGroup
	defer counter.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	counter.Go(func() {
		for ctxtime.Sleep(ctx, countInterval) {
			c.progress.Clear()
			_ = app.Printf("%d\n", c.writes.Load()) // the copy matters more than its count
		}
	})
	return c.connectAndRun(ctx, app.Connection, withTiming(m.to, app.Connection))
}
