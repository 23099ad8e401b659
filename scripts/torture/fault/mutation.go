package fault

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// leakedWatches is how many watches the mutation "leak" leaves open.
const leakedWatches = 300

// applyMutation makes a member hang or crash during a quiesce, if the run is one that must fail.
func (nem *Nemesis) applyMutation() error {
	switch nem.opt.Mutation {
	case "", "leak":
		return nil
	case "unhealed":
		nem.LeftPaused = nem.Cluster.Members[0]
		return nem.LeftPaused.Pause()
	case "crash":
		m := nem.Cluster.Members[0]
		if m.Pid() == 0 {
			return fmt.Errorf("%s does not run", m.Name)
		}
		if err := syscall.Kill(m.Pid(), syscall.SIGSEGV); err != nil {
			return fmt.Errorf("crash %s: %w", m.Name, err)
		}
		for m.Running() {
			time.Sleep(time.Millisecond)
		}
		nem.opt.Mutation = "" // once
		return nil
	}
	return fmt.Errorf("--mutation is %q, not unhealed, crash or leak", nem.opt.Mutation)
}

// leakWatches opens watches on m that are neither read nor closed before the run ends.
func (nem *Nemesis) leakWatches(ctx context.Context, m *procs.Member) error {
	var d net.Dialer
	for range leakedWatches {
		c, err := d.DialContext(ctx, "tcp", procs.Address(m.Client))
		if err != nil {
			return fmt.Errorf("leak: %w", err)
		}
		nem.Defer(func() { _ = c.Close() })
		if _, err := c.Write([]byte("GET /v2/keys/leak?wait=true HTTP/1.1\r\nHost: leak\r\n\r\n")); err != nil {
			return fmt.Errorf("leak: %w", err)
		}
	}
	return nil
}
