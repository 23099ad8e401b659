package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client"
)

// A password is changed in the cluster and in --password-file, in either order, while commands run. The file is read
// again only after a refusal, because until then the old password is the right one. Between the two changes, a command
// that keeps running sees a temporary failure, and handles it like an outage: it retries, and its leases run out.

// RefusalInterval is the least time between two attempts with credentials that were refused. It stays below the rate
// at which members limit guesses.
const RefusalInterval = 2 * time.Second

// KeepRunning declares, before a command connects, that it retries temporary failures until it is interrupted.
func (a *App) KeepRunning() { a.keepsRunning = true }

// IsLoginRefused reports whether err means a wrong or missing password. Only witan tells that from a missing permission.
func IsLoginRefused(err error) bool {
	const refusal = apierror.PhraseBadCredentials
	if e, ok := errors.AsType[*client.Error](err); ok {
		return e.Status == http.StatusUnauthorized && (e.Cause == refusal || e.Message == refusal)
	}
	return errors.Is(rpctypes.Error(err), rpctypes.ErrAuthFailed)
}

// followsPasswordFile reports whether the password comes from a file that can be read again, unlike a pipe.
func (c Connection) followsPasswordFile() bool {
	if c.Username == "" || c.Password != "" || strings.Contains(c.Username, ":") {
		return false
	}
	info, err := os.Stat(c.PasswordFile)
	isDescriptor := c.PasswordFile == "/dev/stdin" || strings.HasPrefix(c.PasswordFile, "/dev/fd/")
	return err == nil && info.Mode().IsRegular() && !isDescriptor
}

func readPassword(file string) (string, error) {
	text, err := ReadTextFile(file)
	return strings.TrimRight(text, "\r\n"), err
}

// passwordFile is the password of one connection.
type passwordFile struct {
	app  *App
	name string

	mu       sync.Mutex
	password string
	worked   bool      // some password was accepted, so a refusal is no mistake in the command line
	nextTry  time.Time // zero unless password is refused
	refused  string    // the password that caused the pause
}

// take returns the password for a request, or false if it is too early to try a refused one again.
func (f *passwordFile) take() (password string, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.nextTry.IsZero() {
		return f.password, true
	}
	if time.Now().Before(f.nextTry) {
		return "", false
	}
	f.nextTry = time.Now().Add(RefusalInterval)
	f.reload()
	return f.password, true
}

// reload ignores a file that is missing or empty, as it is while it is being replaced.
func (f *passwordFile) reload() {
	if password, err := readPassword(f.name); err == nil && password != "" {
		f.password = password
	}
}

func (f *passwordFile) accepted() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.nextTry.IsZero() {
		f.app.Warnf("The password in %s is accepted.", f.name)
	}
	f.worked = true
	f.nextTry = time.Time{}
	f.refused = ""
}

// replaces reads the file after a refusal, and reports whether it has another password.
func (f *passwordFile) replaces(refused string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reload()
	return f.password != refused
}

// mayWait reports whether the command outlasts a refusal.
func (f *passwordFile) mayWait() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.worked && f.app.keepsRunning
}

// wasRefused reports whether the present pause is for this password.
func (f *passwordFile) wasRefused(password string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.refused == password
}

// pause keeps take from handing out a password for RefusalInterval.
func (f *passwordFile) pause(refused string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refused = refused
	if f.nextTry.IsZero() {
		f.app.Warnf("The password in %s is refused. Put the new one there; the file is read again every %v.", f.name, RefusalInterval)
	}
	f.nextTry = time.Now().Add(RefusalInterval)
}

// interceptLogin is the interceptor that logs in to the v3 API with the file's password.
func (f *passwordFile) interceptLogin(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	login, ok := req.(*pb.AuthenticateRequest)
	if !ok {
		return invoke(ctx, method, req, reply, conn, opts...)
	}
	for {
		password, ok := f.take()
		if !ok {
			if !ctxtime.Sleep(ctx, RefusalInterval/10) {
				return ctx.Err()
			}
			continue
		}
		err := invoke(ctx, method, &pb.AuthenticateRequest{Name: login.Name, Password: password}, reply, conn, opts...)
		if err == nil {
			f.accepted()
		}
		if !IsLoginRefused(err) {
			return err
		}
		if f.replaces(password) {
			continue
		}
		if !f.mayWait() {
			return err
		}
		f.pause(password)
	}
}

// CanResumeWatch reports whether a v3 watch may start again after a change of the password, which cancels
// it. It waits until --password-file has one that is accepted.
func (a *App) CanResumeWatch(ctx context.Context, c *clientv3.Client, key string, keys clientv3.OpOption) bool {
	if !a.Connection.followsPasswordFile() || !ctxtime.Sleep(ctx, RefusalInterval) {
		return false
	}
	_, err := c.Get(ctx, key, keys, clientv3.WithLimit(1), clientv3.WithKeysOnly())
	return err == nil
}

// passwordTransport sends requests with the file's password.
type passwordTransport struct {
	next http.RoundTripper
	file *passwordFile
}

func (t passwordTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	user, _, ok := req.BasicAuth()
	if !ok {
		return t.next.RoundTrip(req)
	}
	password, ok := t.file.take()
	if !ok {
		if req.Body != nil {
			req.Body.Close()
		}
		return nil, t.postponed()
	}
	out := req.Clone(req.Context())
	out.SetBasicAuth(user, password)
	resp, err := t.next.RoundTrip(out)
	if err != nil {
		return nil, err
	}
	if provesLogin(resp) {
		t.file.accepted()
	}
	if !refusesLogin(req, resp) {
		return resp, nil
	}
	if t.file.replaces(password) {
		return t.repeat(out, resp)
	}
	if t.file.mayWait() && (t.file.wasRefused(password) || t.confirmsRefusal(out)) {
		t.file.pause(password)
		return nil, t.postponed()
	}
	return resp, nil
}

// postponed returns the error of a request that must wait for another password.
func (t passwordTransport) postponed() error {
	return &apierror.PostponedError{Reason: "the password in " + t.file.name + " is refused"}
}

// repeat sends a refused request again, or returns the refusal if the body cannot be read twice.
func (t passwordTransport) repeat(req *http.Request, refusal *http.Response) (_ *http.Response, err error) {
	if req.GetBody != nil {
		if req.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	} else if req.Body != nil && req.Body != http.NoBody {
		return refusal, nil
	}
	return t.RoundTrip(req)
}

// confirmsRefusal reads a key as the user of a refused request, because other routes have the same words for a
// missing permission, which must not hold up the command's other requests.
func (t passwordTransport) confirmsRefusal(refused *http.Request) bool {
	endpointPath, _, _ := strings.Cut(refused.URL.Path, "/v2/")
	target := *refused.URL
	target.Path, target.RawQuery = endpointPath+"/v2/keys/_login", ""
	probe := &http.Request{Method: http.MethodGet, URL: &target, Header: http.Header{"Authorization": refused.Header["Authorization"]}}
	resp, err := t.next.RoundTrip(probe.WithContext(refused.Context()))
	if err != nil {
		return true // an outage is temporary too
	}
	defer resp.Body.Close()
	return refusesLogin(probe, resp)
}

// CloseIdleConnections is called by the client after a failure.
func (t passwordTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}

// provesLogin reports whether a response shows that the password is right. Anybody may read the members or the version,
// but only a result from the store has an index, and a member checks the password before it asks the store.
func provesLogin(resp *http.Response) bool {
	isResult := resp.StatusCode < http.StatusMultipleChoices ||
		resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusPreconditionFailed
	return isResult && resp.Header.Get("X-Etcd-Index") != ""
}

// refusesLogin is IsLoginRefused for a response. It replaces the body of a 401 with a copy that needs no closing.
func refusesLogin(req *http.Request, resp *http.Response) bool {
	if resp.StatusCode != http.StatusUnauthorized {
		return false
	}
	const maxBytes = 64 << 10
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxBytes)) // a part of it is still an error
	resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return IsLoginRefused(client.CheckResponse(&http.Response{StatusCode: resp.StatusCode, Request: req, Body: io.NopCloser(bytes.NewReader(body))}))
}
