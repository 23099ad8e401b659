package child

import (
	"context"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Await returns when p and what it has left behind are gone. It stops them when ctx ends.
func (c *Command) Await(ctx context.Context, app *cli.App, p *Process) {
	if ctx.Err() != nil {
		p.Stop(c.KillTimeout)
		return
	}
	defer context.AfterFunc(ctx, func() { p.Stop(c.KillTimeout) })()
	if p.Finish(c.KillTimeout) > 0 && ctx.Err() == nil {
		app.Warnf("Stopped the background processes that %s left behind; start one with setsid to keep it.", c.Argv[0])
	}
}

// Forget is for a caller that goes on after p has ended: SIGHUP and SIGQUIT end its context again.
// It reports whether one of them was passed on to p.
func (c *Command) Forget(p *Process) (hungUp bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest = nil
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.signalled
}
