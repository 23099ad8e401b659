package coordinate

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// check is the health check of an instance.
type check struct {
	target            string // a URL or a shell command; "" if there is no check
	interval, timeout time.Duration
	failures          int // in a row, after which a listed instance is down
	storeOutput       bool
}

func (c *check) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&c.target, "check", "", "health check: an http(s):// URL, tcp://HOST:PORT or a shell command")
	cmd.Flags().DurationVar(&c.interval, "check-interval", 2*time.Second, "time between health checks")
	cmd.Flags().DurationVar(&c.timeout, "check-timeout", 5*time.Second, "timeout for each health check")
	cmd.Flags().IntVar(&c.failures, "check-failures", 1, "remove the address after this many consecutive failed checks")
	cmd.Flags().BoolVar(&c.storeOutput, "check-store-output", false, "store the output of a failed check, where everybody who may read the service sees it")
}

func (c *check) validate() error {
	switch {
	case c.interval <= 0 || c.timeout <= 0:
		return cli.Usagef("--check-interval and --check-timeout must be above 0")
	case c.failures < 1:
		return cli.Usagef("--check-failures must be at least 1")
	case c.failures > 1 && c.target == "":
		return cli.Usagef("--check-failures needs --check")
	case c.storeOutput && c.target == "":
		return cli.Usagef("--check-store-output needs --check")
	case c.target != "" && c.scheme() == "" && child.Supported() != nil:
		return fmt.Errorf("--check: %w", child.Supported())
	}
	return nil
}

// scheme returns tcp, http or https, or "" for a command.
func (c *check) scheme() string {
	scheme, _, isURL := strings.Cut(c.target, "://")
	if isURL && (scheme == "tcp" || scheme == "http" || scheme == "https") {
		return scheme
	}
	return ""
}

// repeat runs the check until ctx ends, logs each change of its state, and sends the results that count.
func (c *check) repeat(ctx context.Context, app *cli.App, address string, results chan<- *recipe.Failure) {
	failures := c.failures - 1 // an instance that is not listed yet gets no second chance
	passed := false
	for again := true; again; again = cli.Sleep(ctx, c.interval) {
		output, err := c.probe(ctx)
		if ctx.Err() != nil {
			return
		}
		var failure *recipe.Failure
		if err == nil {
			if !passed {
				app.Warnf("%s passes its check", address)
			}
			failures, passed = 0, true
		} else {
			failures++
			if failures < c.failures {
				continue
			}
			if failures == c.failures {
				logFailure(app, address, err, output)
			}
			failure, passed = c.failure(err, output), false
		}
		select {
		case results <- failure:
		case <-ctx.Done():
		}
	}
}

func logFailure(app *cli.App, address string, err error, output string) {
	app.Warnf("%s is not listed, its check fails: %v", address, err)
	if output != "" {
		app.Warnf("The check of %s said: %s", address, cli.Printable(output))
	}
}

func (c *check) failure(err error, output string) *recipe.Failure {
	f := &recipe.Failure{Reason: "check failed: " + reasonOf(err)}
	if c.storeOutput {
		f.Output = output
	}
	return f
}

// reasonOf returns the kind of a check's error. It never has the error's own text, which can quote a URL or a command.
func reasonOf(err error) string {
	if status, ok := errors.AsType[statusError](err); ok {
		return fmt.Sprint("HTTP status ", int(status))
	}
	if exit, ok := errors.AsType[child.StatusError](err); ok {
		return exit.Error()
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "name not resolved"
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "certificate not trusted"
	}
	netErr, isNetErr := errors.AsType[net.Error](err)
	errno, isErrno := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, child.ErrNotFinished), isNetErr && netErr.Timeout():
		return "timeout"
	case isErrno:
		return errno.Error() // such as "connection refused"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "connection closed"
	case isNetErr:
		return "no valid response"
	}
	return "cannot run"
}

// probe runs the check once. output is the end of what a command has printed, or the start of a response's body.
func (c *check) probe(ctx context.Context) (output string, err error) {
	switch c.scheme() {
	case "tcp":
		conn, err := (&net.Dialer{Timeout: c.timeout}).DialContext(ctx, "tcp", strings.TrimPrefix(c.target, "tcp://"))
		if err != nil {
			return "", err
		}
		return "", conn.Close()
	case "http", "https":
		return c.probeHTTP(ctx)
	}
	var printed tail
	err = child.Shell(ctx, c.target, c.timeout, &printed)
	return printed.String(), err
}

// statusError is the status of a response that fails a check.
type statusError int

func (e statusError) Error() string {
	return fmt.Sprintf("status %d %s", int(e), http.StatusText(int(e)))
}

// probeHTTP uses a new connection and no proxy, so that it tests the instance itself.
func (c *check) probeHTTP(ctx context.Context) (output string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.target, nil)
	if err != nil {
		return "", err
	}
	resp, err := (&http.Client{Timeout: c.timeout, Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode < http.StatusMultipleChoices {
		return "", nil
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, service.MaxOutputBytes)) // the status has decided
	return service.LastOutput(string(body)), statusError(resp.StatusCode)
}

// tail keeps the end of a command's output. A process that the command has left behind may still write to it.
type tail struct {
	mu  sync.Mutex
	end []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.end = append(t.end, p...)
	t.end = t.end[max(len(t.end)-service.MaxOutputBytes, 0):]
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return service.LastOutput(string(t.end))
}
