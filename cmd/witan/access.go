package main

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/audit"
)

func (t *flagTable) defineAccess(c *config) {
	t.section("Access", fromEtcd, func(s *flag.FlagSet) {
		s.Var(&c.HostWhitelist, "host-whitelist", "host names that requests without TLS may be sent to (default all)")
		s.IntVar(&c.BcryptCost, "bcrypt-cost", c.BcryptCost, "cost of new password hashes; one more takes twice as long")
		s.BoolVar(&c.EnablePprof, "enable-pprof", c.EnablePprof, "serve /debug/pprof/; only to root while auth is enabled")
	})
	t.section("Access", ours, func(s *flag.FlagSet) {
		s.StringVar(&c.AuthGuest, "auth-guest", c.AuthGuest, "none, read or all: what guests may do when auth is first enabled")
		s.StringVar(&c.AuditLog, "audit-log", c.AuditLog, "file that records who did what, - for standard output (default none)")
	})
}

// openAudit opens the audit log, or returns nil if there is to be none. SIGHUP
// opens its file again until stop is called.
func openAudit(path string, log zerolog.Logger) (l *audit.Log, stop func(), err error) {
	if path == "" {
		return nil, func() {}, nil
	}
	if l, err = audit.Open(path, log); err != nil {
		return nil, nil, fmt.Errorf("--audit-log: %w", err)
	}
	if path == "-" {
		signal.Ignore(syscall.SIGPIPE) // a reader that goes away must not end the member
	}
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	var following sync.WaitGroup
	following.Go(func() {
		for range hangups {
			l.Reopen()
		}
	})
	return l, func() {
		signal.Stop(hangups)
		close(hangups)
		following.Wait()
		l.Close()
	}, nil
}
