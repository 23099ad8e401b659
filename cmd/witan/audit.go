package main

import (
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/audit"
)

// openAudit opens the audit log, or returns nil if path is empty. SIGHUP reopens the file until
// stop is called.
func openAudit(path string, log zerolog.Logger) (l *audit.Log, stop func(), err error) {
	if path == "" {
		return nil, func() {}, nil
	}
	if l, err = audit.Open(path, log); err != nil {
		return nil, nil, fmt.Errorf("--audit-log: %w", err)
	}
	if path == "-" {
		signal.Ignore(syscall.SIGPIPE) // a closed pipe must not kill the member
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
