package coordinate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/pemfile"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// The defaults of a check.
const (
	defaultCheckInterval = 2 * time.Second
	defaultCheckTimeout  = 5 * time.Second
)

// healthCheck is the check of an instance.
type healthCheck struct {
	target            string // a URL or a shell command; "" if there is no check
	interval, timeout time.Duration
	failures          int // in a row, after which a listed instance is down
	storeOutput       bool

	host       string // for the Host header and TLS, in place of the URL's
	caFile     string
	skipVerify bool
	roots      *x509.CertPool // of caFile; see loadRoots
}

func (c *healthCheck) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&c.target, "check", "", "health check: an http(s):// URL, tcp://HOST:PORT or a shell command")
	cmd.Flags().DurationVar(&c.interval, "check-interval", defaultCheckInterval, "time between health checks")
	cmd.Flags().DurationVar(&c.timeout, "check-timeout", defaultCheckTimeout, "timeout for each health check")
	cmd.Flags().IntVar(&c.failures, "check-failures", 1, "remove the address after this many consecutive failed checks")
	cmd.Flags().BoolVar(&c.storeOutput, "check-store-output", false, "store the output of a failed check, where everybody who may read the service sees it")
	cmd.Flags().StringVar(&c.host, "check-host", "", "host `name` that an HTTP check sends, and expects in the certificate, in place of the URL's")
	cmd.Flags().StringVar(&c.caFile, "check-ca-file", "", "verify the certificate of an https:// check with the CAs in this `file`")
	cmd.Flags().BoolVar(&c.skipVerify, "check-skip-verify", false, "do not verify the certificate of an https:// check")
}

func (c *healthCheck) validate() error {
	switch {
	case c.interval <= 0:
		return cli.Usagef("--check-interval must be above 0")
	case c.timeout <= 0:
		return cli.Usagef("--check-timeout must be above 0")
	case c.failures < 1:
		return cli.Usagef("--check-failures must be at least 1")
	case c.failures > 1 && c.target == "":
		return cli.Usagef("--check-failures needs --check")
	case c.storeOutput && c.target == "":
		return cli.Usagef("--check-store-output needs --check")
	case c.host != "" && !strings.HasPrefix(c.scheme(), "http"):
		return cli.Usagef("--check-host needs an http:// or https:// URL in --check")
	case c.host != "" && (c.hostName() == "" || strings.Contains(c.host, "/")):
		return cli.Usagef("--check-host must be a host name, such as shop.example.com")
	case c.caFile != "" && c.skipVerify:
		return cli.Usagef("give either --check-ca-file or --check-skip-verify")
	case (c.caFile != "" || c.skipVerify) && !strings.HasPrefix(c.scheme(), "http"): // http may redirect to https
		return cli.Usagef("--check-ca-file and --check-skip-verify need a URL in --check")
	case c.target != "" && c.scheme() == "" && child.Supported() != nil:
		return fmt.Errorf("--check: %w", child.Supported())
	}
	return nil
}

// loadRoots reads the CA file, if there is one.
func (c *healthCheck) loadRoots() error {
	if c.caFile == "" {
		return nil
	}
	cas, _, err := pemfile.Authorities(c.caFile)
	if err != nil {
		return fmt.Errorf("the CA file %s: %w", c.caFile, err)
	}
	c.roots = pemfile.Pool(cas)
	return nil
}

// equal compares the certificates too, because the CA file may have changed.
func (c *healthCheck) equal(other healthCheck) bool {
	sameRoots := c.roots.Equal(other.roots)
	other.roots = c.roots
	return sameRoots && *c == other
}

// scheme returns tcp, http or https, or "" for a command.
func (c *healthCheck) scheme() string {
	scheme, _, isURL := strings.Cut(c.target, "://")
	if isURL && (scheme == "tcp" || scheme == "http" || scheme == "https") {
		return scheme
	}
	return ""
}

// hostName returns host without its port.
func (c *healthCheck) hostName() string {
	name, _ := service.SplitAddress(c.host)
	return name
}

// health is what the checks of an instance have shown. It outlasts a reload.
type health struct {
	listed   bool
	failures int // in a row, while it is listed
}

// repeat runs the check until ctx ends, logs each change of its state, and sends whether the instance is down.
func (c *healthCheck) repeat(ctx context.Context, app *cli.App, address string, h *health, results chan<- *recipe.DownError) {
	send := func(result *recipe.DownError) {
		select {
		case results <- result:
		case <-ctx.Done():
		}
	}
	if h.listed { // its key must not expire during a slow first check
		send(nil)
	}
	loggedFailure := false
	for again := true; again; again = ctxtime.Sleep(ctx, c.interval) {
		output, err := c.probe(ctx)
		if ctx.Err() != nil {
			return
		}
		var failure *recipe.DownError
		switch {
		case err == nil:
			if !h.listed {
				app.Warnf("%s passes its check", address)
			}
			*h, loggedFailure = health{listed: true}, false
		case h.listed && h.failures+1 < c.failures: // an instance that is not listed yet gets no second chance
			h.failures++
		default:
			if !loggedFailure {
				logFailure(app, address, err, output)
			}
			*h, loggedFailure = health{}, true
			failure = c.failure(err, output)
		}
		send(failure)
	}
}

func logFailure(app *cli.App, address string, err error, output string) {
	app.Warnf("%s is not listed, its check fails: %v", address, err)
	if output != "" {
		app.Warnf("The check of %s said: %s", address, cli.Printable(output))
	}
}

func (c *healthCheck) failure(err error, output string) *recipe.DownError {
	f := &recipe.DownError{Reason: "check failed: " + reasonOf(err)}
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
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return "certificate is for another name"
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
func (c *healthCheck) probe(ctx context.Context) (output string, err error) {
	switch c.scheme() {
	case "tcp":
		conn, err := (&net.Dialer{Timeout: c.timeout}).DialContext(ctx, "tcp", strings.TrimPrefix(c.target, "tcp://"))
		if err != nil {
			return "", err
		}
		return "", conn.Close()
	case "http", "https":
		output, err = c.probeHTTP(ctx)
		return output, redactURL(err)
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
func (c *healthCheck) probeHTTP(ctx context.Context) (output string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.target, nil)
	if err != nil {
		return "", err
	}
	config := &tls.Config{RootCAs: c.roots, InsecureSkipVerify: c.skipVerify} //nolint:gosec // the user asks for it by name
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}
	if c.host != "" {
		transport.DialContext = c.rename(req)
	}
	resp, err := (&http.Client{Timeout: c.timeout, Transport: transport}).Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode < http.StatusMultipleChoices {
		return "", nil
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, service.MaxOutputBytes)) // the status has decided
	output = string(body)
	if query := resp.Request.URL.RawQuery; query != "" { // an error page may repeat the URL with its token
		output = strings.ReplaceAll(output, "?"+query, "")
	}
	return service.LastOutput(output), statusError(resp.StatusCode)
}

// rename addresses req to c.host, and returns a dialer that takes this name for the URL's own host. So a redirect to
// the name stays on the instance, and one to another host is verified with that host's name.
func (c *healthCheck) rename(req *http.Request) func(ctx context.Context, network, address string) (net.Conn, error) {
	name, instance := c.hostName(), req.URL.Hostname()
	req.Host = c.host
	req.URL.Host = strings.TrimSuffix(net.JoinHostPort(name, req.URL.Port()), ":")
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if host, port, _ := net.SplitHostPort(address); strings.EqualFold(host, name) {
			address = net.JoinHostPort(instance, port)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
}

// redactURL removes the parts of a URL that may have a token from the error of a request.
func redactURL(err error) error {
	failed, ok := errors.AsType[*url.Error](err)
	if !ok {
		return err
	}
	u, invalid := url.Parse(failed.URL)
	if invalid != nil { // its text quotes parts of the URL
		return errors.New("the URL is not valid")
	}
	public := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
	return &url.Error{Op: failed.Op, URL: public.String(), Err: failed.Err}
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
