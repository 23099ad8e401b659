package services

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file serves /v2/services/NAME/ID. The changes are in write.go.

var errDirectory = errors.New("it is a directory, and an instance must be a value")

// instanceCall is one request for an instance.
type instanceCall struct {
	instanceRequest
	server *Server
	rights Rights
	index  uint64 // of the last read or write
}

func (s *Server) serveInstance(w http.ResponseWriter, r *http.Request) error {
	req, err := parseInstanceRequest(r)
	if err != nil {
		return invalid(err)
	}
	ctx := r.Context()
	access.RecordOf(ctx).SetKey(req.key)
	defer clientconn.CancelOnDisconnect(r)()
	grant, err := s.config.Guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return err
	}
	c := instanceCall{instanceRequest: req, server: s, rights: s.config.Policy.RightsOf(ctx, grant)}
	var in service.Instance
	p, h := plan{status: http.StatusOK}, w.Header()
	switch {
	case c.rights.open == access.V2 && access.UserOf(ctx) == "":
		err = c.rights.denied()
	case isRead(r):
		h.Set("Cache-Control", "no-store")
		in, err = c.get(ctx)
	case !grant.Writes(c.key).Node: // Config.DoFor would not be asked about a write that changes nothing
		err = access.Lacks(ctx, "write", c.key)
	default:
		p, err = c.write(ctx)
		in = c.shown(p)
	}
	if err != nil {
		return err
	}
	if p.status == http.StatusCreated {
		location := "/v2" + c.key.String()
		if rest.ShowsProxy(r.Header) { // a relative reference keeps any prefix that the proxy has removed
			location = "./" + c.id
		}
		h.Set("Location", (&url.URL{Path: location}).EscapedPath())
	}
	h[reply.HeaderIndex] = []string{strconv.FormatUint(c.index, 10)}
	var warning string
	if r.Method != http.MethodDelete && in.API == service.V2 && c.rights.unguarded(c.key) {
		warning = "the instance is left out: " + c.rights.exclusion().Explanation()
	} else if p.drained != "" && c.method == http.MethodPatch { // libraries report a registration's warning as an error
		warning = fmt.Sprintf("the host %s is drained, so the weight applies when that drain ends", p.drained)
	}
	reply.JSON(w, p.status, struct {
		service.Instance
		Key     string          `json:"key"`
		Down    *service.Outage `json:"down,omitempty"`
		Warning string          `json:"warning,omitempty"`
	}{in, c.key.String(), p.down, warning}, "\n")
	return nil
}

// get returns the instance of v2, or else that of v3.
func (c *instanceCall) get(ctx context.Context) (service.Instance, error) {
	missing := error(access.Lacks(ctx, "read", c.key))
	if c.rights.v2.Reads(c.key).Node {
		n, err := c.read(ctx, true)
		switch {
		case err != nil:
			return service.Instance{}, err
		case n == nil:
			missing = c.notFound(nil)
		case c.rights.unguarded(c.key):
			missing = c.notFound(errors.New(c.rights.exclusion().Explanation()))
		default:
			in, err := c.instanceOf(n)
			if err == nil {
				return in, nil
			}
			missing = c.notFound(err)
		}
	} else if c.readsV3() {
		missing = c.notFound(nil)
	}
	in, err := c.inV3(ctx)
	switch {
	case err != nil:
		return service.Instance{}, err
	case in == nil:
		return service.Instance{}, missing
	}
	return *in, nil
}

// read returns the node at the v2 key, or nil.
func (c *instanceCall) read(ctx context.Context, quorum bool) (*store.Node, error) {
	a, err := c.server.config.Keys.Get(ctx, cluster.Read{Key: c.key, Quorum: quorum})
	c.index = a.Index
	return nodeIn(a, err)
}

// instanceOf returns what a node of v2 stands for, or why lists skip it.
func (c *instanceCall) instanceOf(n *store.Node) (service.Instance, error) {
	if n.Dir {
		return service.Instance{}, errDirectory
	}
	in, err := parseNode(n, n.Value)
	if c.rights.unified {
		in.API = service.V2
	}
	return in, err
}

func (c *instanceCall) readsV3() bool {
	return c.rights.open != access.V3 && c.rights.v3.Reads([]byte(c.key.String()), nil)
}

// inV3 returns the instance that the caller sees at the same key of v3, or nil. It is linearizable.
func (c *instanceCall) inV3(ctx context.Context) (*service.Instance, error) {
	if !c.readsV3() {
		return nil, nil
	}
	var failed error
	found := collector{api: service.V3}
	if space, err := c.server.source.Flat(); err == nil { // else the cluster is so new that it has no such keys yet
		if _, err := space.Walk(ctx, &pb.RangeRequest{Key: []byte(c.key.String())}, func(at v3kv.Cursor) bool {
			failed = found.addV3Key(at, c.name, c.id)
			return false
		}); err != nil {
			return nil, err
		}
	}
	if len(found.Services) == 0 || len(found.Services[0].Instances) == 0 {
		return nil, failed
	}
	return &found.Services[0].Instances[0], failed
}

// notFound returns the 404. skipped is why the key is no instance, or nil if there is no key.
func (c *instanceCall) notFound(skipped error) error {
	e := reply.NewV2Error(apierror.V2KeyNotFound, fmt.Sprintf("the service %q has no instance %q", c.name, c.id))
	if e.Index = c.index; skipped != nil {
		e.Cause += fmt.Sprintf("; the key %s is skipped: %v", c.key, skipped)
	}
	return e
}

func invalid(err error) error { return reply.NewV2Error(apierror.V2InvalidField, err.Error()) }
