package controlplane

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// apiServer is a client of a running API server.
type apiServer struct {
	url    string
	client *http.Client

	// comparesOften is set if a test can wait for comparedCache. kube-apiserver compares only every five minutes.
	comparesOften bool
}

func startAPIServer(t *testing.T, c *cluster) *apiServer {
	t.Helper()
	address, cert := freeport.Address(t), c.ca.Issue("kube-apiserver")
	host, port, err := net.SplitHostPort(address)
	check(t, err)
	flags := append(c.storageFlags(), "--etcd-compaction-interval=2s",
		"--bind-address="+host, "--secure-port="+port, "--tls-cert-file="+cert.File, "--tls-private-key-file="+cert.KeyFile)
	process := launch.ForTest(t, exec.Command(filepath.Join(*bin, "test/apiserver"), flags...))
	transport := &http.Transport{TLSClientConfig: c.ca.ClientConfig(tlstest.Cert{}), ForceAttemptHTTP2: true}
	s := &apiServer{url: "https://" + address, client: &http.Client{Transport: transport}, comparesOften: true}
	process.Await(t, "the API server is ready", func() bool { return s.ready(t.Context()) == nil })
	return s
}

// ready asks the server's probe, which includes its checks of etcd.
func (s *apiServer) ready(ctx context.Context) error {
	return call(ctx, s.client, http.MethodGet, s.url+"/readyz", nil, nil)
}

// comparedCache returns nil if the server has compared its watch cache with the store. A difference ends the server.
func (s *apiServer) comparedCache(ctx context.Context) error {
	body, err := open(ctx, s.client, http.MethodGet, s.url+"/metrics", nil)
	if err != nil {
		return err
	}
	defer body.Close()
	metrics, err := io.ReadAll(body)
	if err == nil && !regexp.MustCompile(`apiserver_storage_consistency_checks_total{.*status="success"`).Match(metrics) {
		return errors.New("the API server has not compared its cache with the store")
	}
	return err
}

// object is a ConfigMap, a Secret or an Event. The zero value stands for an object that does not exist.
type object struct {
	metadata `json:"metadata"`
}

type metadata struct {
	Name        string `json:"name"`
	UID         string `json:"uid,omitempty"`
	Version     int64  `json:"resourceVersion,string,omitempty"`
	annotations `json:"annotations"`
}

type annotations struct {
	Writes int `json:"writes,string"` // counts the object's creation and updates
}

// resource is a client of one kind of object, in one namespace.
type resource struct {
	client *http.Client
	url    string
	fields string // a field selector for lists and watches; may be empty
}

func (s *apiServer) resource(plural string) resource {
	return resource{client: s.client, url: s.url + "/api/v1/namespaces/default/" + plural}
}

// selected returns the URL of a list or a watch, to which the caller appends parameters.
func (r resource) selected() string { return r.url + "?fieldSelector=" + url.QueryEscape(r.fields) }

// get reads from the store, never from the watch cache.
func (r resource) get(ctx context.Context, name string) (o object, err error) {
	if err = call(ctx, r.client, http.MethodGet, r.url+"/"+name, nil, &o); hasCode(err, http.StatusNotFound) {
		return object{}, nil
	}
	return o, err
}

// write creates o, or updates it if it has a version.
func (r resource) write(ctx context.Context, o object) (written object, err error) {
	method, target := http.MethodPost, r.url
	if o.Version != 0 {
		method, target = http.MethodPut, r.url+"/"+o.Name
	}
	err = call(ctx, r.client, method, target, o, &written)
	return written, err
}

func (r resource) delete(ctx context.Context, name string) error {
	return call(ctx, r.client, http.MethodDelete, r.url+"/"+name, nil, nil)
}

// errTornList means that the pages of a list are not parts of one snapshot.
var errTornList = errors.New("the pages do not fit together")

// list reads all objects in pages, and returns them by name, with the version of the list.
func (r resource) list(ctx context.Context) (objects map[string]object, version int64, err error) {
	objects = map[string]object{}
	for next := ""; ; {
		var page struct {
			Metadata struct {
				Version  int64 `json:"resourceVersion,string"`
				Continue string
			}
			Items []object
		}
		if err := call(ctx, r.client, http.MethodGet, r.selected()+"&limit=25&continue="+url.QueryEscape(next), nil, &page); err != nil {
			return nil, 0, err
		}
		if next != "" && page.Metadata.Version != version {
			return nil, 0, fmt.Errorf("%w: version %d follows %d", errTornList, page.Metadata.Version, version)
		}
		version, next = page.Metadata.Version, page.Metadata.Continue
		for _, o := range page.Items {
			if _, twice := objects[o.Name]; twice || o.Version > version {
				return nil, 0, fmt.Errorf("%w: %+v is repeated, or newer than %d", errTornList, o, version)
			}
			objects[o.Name] = o
		}
		if next == "" {
			return objects, version, nil
		}
	}
}

// watch calls handle for each event after a version, until the watch ends. It always returns an error.
func (r resource) watch(ctx context.Context, after int64, handle func(kind string, o object)) error {
	body, err := open(ctx, r.client, http.MethodGet, fmt.Sprintf("%s&watch=true&allowWatchBookmarks=true&resourceVersion=%d", r.selected(), after), nil)
	if err != nil {
		return err
	}
	defer body.Close()
	for events := json.NewDecoder(body); ; {
		var event struct {
			Type   string
			Object struct {
				object
				statusError
			}
		}
		if err := events.Decode(&event); err != nil {
			return err
		}
		if event.Type == "ERROR" {
			return &event.Object.statusError
		}
		handle(event.Type, event.Object.object)
	}
}

// statusError is a refusal by a server.
type statusError struct {
	Code    int
	Message string
}

func (e *statusError) Error() string { return fmt.Sprintf("status %d: %s", e.Code, e.Message) }

func hasCode(err error, code int) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.Code == code
}

// call sends in and receives out as JSON. Each may be nil. It never repeats a write.
func call(ctx context.Context, client *http.Client, method, target string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, servers.Patience)
	defer cancel()
	body, err := open(ctx, client, method, target, in)
	if err != nil {
		return err
	}
	defer body.Close()
	text, err := io.ReadAll(body) // to the end, or the server would log an aborted request
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// open returns the body of a successful response.
func open(ctx context.Context, client *http.Client, method, target string, in any) (io.ReadCloser, error) {
	var text bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&text).Encode(in); err != nil {
			return nil, err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, target, &text)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode < http.StatusMultipleChoices {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	message, err := io.ReadAll(resp.Body)
	return nil, errors.Join(&statusError{resp.StatusCode, string(bytes.TrimSpace(message))}, err)
}
