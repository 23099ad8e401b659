package services

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/jsonbody"
	"github.com/witan-kv/witan/store"
)

// This file serves /v2/drains/HOST (internal/service/DESIGN.md, "Drained hosts"). Its refusals are in drain_checks.go,
// and its GET is in drain_read.go.
//
// Invariant: a weight leaves an instance and enters the host's record in one batch, and returns in one batch. So a
// request that is cut short loses no weight, and repeating it finishes the work.

// instancesPerBatch leaves room in a batch for as many guards, and for the host's record.
const instancesPerBatch = 400

// drainCall is one request for a host.
type drainCall struct {
	service.DrainRequest
	server *Server
	rights Rights
	host   string
	index  uint64 // of the last read or write
}

func (s *Server) handleDrain(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	defer clientconn.CancelOnDisconnect(r)()
	c := drainCall{server: s, host: route.Names(r)[0]}
	if isRead(r) {
		if err := c.serveState(w, r); err != nil {
			s.config.Failures.V2(r, err).Write(w)
		}
		return
	}
	result, err := c.serve(r)
	if err != nil {
		s.config.Failures.V2(r, err).Write(w)
		return
	}
	result.Instances = slices.DeleteFunc(result.Instances, func(in service.DrainedInstance) bool { return !c.rights.shows(root.Child(in.Service)) })
	w.Header()[reply.HeaderIndex] = []string{strconv.FormatUint(c.index, 10)}
	reply.JSON(w, http.StatusOK, result, "\n")
}

func (c *drainCall) serve(r *http.Request) (result service.DrainResult, _ error) {
	if err := c.parse(r); err != nil {
		return result, invalid(err)
	}
	ctx, config := r.Context(), &c.server.config
	access.RecordOf(ctx).SetKey(drainedDir.Child(c.host))
	grant, err := config.Guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return result, err
	}
	c.rights = config.Policy.RightsOf(ctx, grant)
	switch {
	case c.rights.open == access.V2 && access.UserOf(ctx) == "":
		return result, c.rights.denied()
	case !grant.Writes(root).Below:
		return result, access.Lacks(ctx, "write", root.Child("*"))
	case r.Method == http.MethodDelete:
		return c.undrain(ctx)
	}
	return c.drain(ctx)
}

func (c *drainCall) parse(r *http.Request) error {
	body := bytes.TrimSpace(httpserver.ReceivedBody(r))
	switch {
	case r.URL.RawQuery != "":
		return errors.New("this request takes no parameters; a PUT has reason and force in its JSON body")
	case len(body) > 0 && r.Method != http.MethodPut:
		return errors.New("this request takes no body")
	case len(body) > 0:
		if err := jsonbody.DecodeAnyText(body, &c.DrainRequest); err != nil {
			return fmt.Errorf(`the body must be a JSON object such as {"reason":"new disk","force":false}: %w`, err)
		}
	}
	return cmp.Or(service.CheckHost(c.host), service.CheckReason(c.Reason))
}

// drain gives each instance on the host weight 0 once. It reads them again after each write, because one may have
// registered just before the host's record existed.
func (c *drainCall) drain(ctx context.Context) (service.DrainResult, error) {
	done := map[store.Key]bool{}
	for try, recorded := 0, false; ; try++ {
		rights := c.server.config.Policy.relax(ctx, allRights(c.server.config.Guard))
		l, err := Read(ctx, c.server.source, Query{Rights: rights, Quorum: true, Down: true, host: c.host})
		if err != nil {
			return service.DrainResult{}, err
		}
		c.index = l.Index
		d, err := c.server.readDrain(ctx, c.host)
		if err != nil {
			return service.DrainResult{}, err
		}
		var guards []store.Command
		if !c.Force && !recorded {
			guards, err = c.checkDrain(ctx, l, d)
		}
		if errors.Is(err, errOutdated) {
			continue
		}
		if err != nil {
			return service.DrainResult{}, err
		}
		ops, err := c.planDrain(ctx, l, d, done, try < exactTries)
		if err != nil {
			return service.DrainResult{}, err
		}
		if recorded && len(ops) == 0 {
			return c.drained(l, d), c.checkV3(l)
		}
		if hasNewReason := c.Reason != "" && c.Reason != d.Reason; d.node == nil || hasNewReason {
			d.User, d.Reason, d.Since = access.UserOf(ctx), c.Reason, shownTime(c.server.config.Now())
		}
		record := replace(drainedDir.Child(c.host), jsonText(d.DrainRecord), d.node)
		err = c.do(ctx, slices.Concat(guards, ops, []store.Command{record}))
		if isConflict(err) {
			continue
		}
		if err != nil {
			return service.DrainResult{}, err
		}
		recorded = true
		for _, op := range ops {
			done[op.Key] = true
		}
	}
}

// planDrain returns the writes for the next instances that serve on the host, and adds their weights to d.
func (c *drainCall) planDrain(ctx context.Context, l service.Listing, d *hostDrain, done map[store.Key]bool, exact bool) (ops []store.Command, _ error) {
	for _, s := range l.Services {
		for _, listed := range s.Instances {
			key := root.Child(s.Name).Child(listed.ID)
			if !c.servesOnHost(listed) || listed.API == service.V3 || done[key] || len(ops) == instancesPerBatch {
				continue
			}
			n, in, err := c.server.readInstance(ctx, key)
			if err != nil {
				return nil, err
			}
			if n == nil || !c.servesOnHost(in) {
				continue
			}
			op, err := reweigh(n, 0, exact)
			if err != nil {
				return nil, err
			}
			ops = append(ops, op)
			d.Weights[weightName(key)] = in.Weight
		}
	}
	return ops, nil
}

func (c *drainCall) servesOnHost(in service.Instance) bool { return in.Host == c.host && in.Weight > 0 }

// readInstance returns a v2 instance from the member's own copy. The node is nil if the key is no instance.
func (s *Server) readInstance(ctx context.Context, key store.Key) (*store.Node, service.Instance, error) {
	n, err := s.node(ctx, key)
	if n == nil || n.Dir {
		return nil, service.Instance{}, err
	}
	in, skipped := parseNode(n, n.Value)
	if skipped != nil {
		return nil, in, nil
	}
	return n, in, nil
}

// reweigh returns the write that changes only the weight of an instance.
func reweigh(n *store.Node, weight int, exact bool) (store.Command, error) {
	value, err := service.WithWeight(n.Key.Name(), n.Value, weight)
	if err != nil {
		return store.Command{}, invalid(fmt.Errorf("the instance %s: %w", n.Key, err))
	}
	if exact {
		return rewrite(n, value), nil
	}
	return despiteRenewals(rewrite(n, value), n), nil
}

// drained returns the response to a drain: the v2 instances on the host.
func (c *drainCall) drained(l service.Listing, d *hostDrain) service.DrainResult {
	result := service.DrainResult{Drain: d.Drain, Instances: []service.DrainedInstance{}}
	add := func(name string, in service.Instance, down bool) {
		if in.Host == c.host && in.API != service.V3 {
			weight := cmp.Or(in.Weight, d.Weights[name+"/"+in.ID])
			result.Instances = append(result.Instances, service.DrainedInstance{Service: name, ID: in.ID, Address: in.Address, Weight: weight, Down: down})
		}
	}
	for _, s := range l.Services {
		for _, in := range s.Instances {
			add(s.Name, in, false)
		}
		for _, in := range s.Down {
			add(s.Name, in.Instance, true)
		}
	}
	return result
}

// undrain gives the weights back, and removes the host's record with the last of them.
func (c *drainCall) undrain(ctx context.Context) (service.DrainResult, error) {
	result := service.DrainResult{Instances: []service.DrainedInstance{}}
	key := drainedDir.Child(c.host)
	for try := 0; ; try++ {
		a, err := c.server.source.Get(ctx, cluster.Read{Key: key, Quorum: true})
		c.index = a.Index
		n, err := nodeIn(a, err)
		if err != nil {
			return result, err
		}
		if n == nil {
			e := reply.V2Errorf(apierror.V2KeyNotFound, "the host %s is not drained", c.host)
			e.Index = c.index
			return result, e
		}
		record := service.ParseDrainRecord(c.host, n.Value)
		result.Drain = record.Drain
		ops, restored, err := c.planUndrain(ctx, record.Weights, try < exactTries)
		if err != nil {
			return result, err
		}
		last := remove(n)
		if len(record.Weights) > 0 {
			last = replace(key, jsonText(record), n)
		}
		err = c.do(ctx, append(ops, last))
		if isConflict(err) {
			continue
		}
		if err != nil {
			return result, err
		}
		result.Instances = append(result.Instances, restored...)
		if len(record.Weights) == 0 {
			c.server.removeIfEmpty(ctx, drainedDir)
			return result, nil
		}
	}
}

// planUndrain takes the next weights out of a record, and returns the writes that restore them.
func (c *drainCall) planUndrain(ctx context.Context, weights map[string]int, exact bool) (ops []store.Command, restored []service.DrainedInstance, _ error) {
	names := slices.Sorted(maps.Keys(weights))
	for _, name := range names[:min(len(names), instancesPerBatch)] {
		key, weight := keyOfWeight(name), weights[name]
		delete(weights, name)
		if key.Depth() != root.Depth()+2 || !root.Contains(key) { // somebody has edited the record
			continue
		}
		writes, in, err := c.planRestore(ctx, key, weight, exact)
		if err != nil {
			return nil, nil, err
		}
		ops = append(ops, writes...)
		if in != nil {
			restored = append(restored, *in)
		}
	}
	return ops, restored, nil
}

// planRestore returns the writes that give an instance a weight, whether it is listed or down. It returns no instance
// if that is gone, or if its program has chosen another weight or host by itself.
func (c *drainCall) planRestore(ctx context.Context, key store.Key, weight int, exact bool) ([]store.Command, *service.DrainedInstance, error) {
	isHeld := func(in service.Instance) bool { return in.Host == c.host && in.Weight == 0 }
	restored := &service.DrainedInstance{Service: key.Parent().Name(), ID: key.Name(), Weight: weight}
	n, in, err := c.server.readInstance(ctx, key)
	if err != nil || (n != nil && !isHeld(in)) {
		return nil, nil, err
	}
	if n != nil {
		restored.Address = in.Address
		op, err := reweigh(n, weight, exact)
		return []store.Command{op}, restored, err
	}
	down, err := c.server.lastKnown(ctx, key, c.index)
	if down == nil || !isHeld(down.instance) {
		return nil, nil, err
	}
	restored.Address, restored.Down = down.instance.Address, true
	down.WeightSet = true // a client of 0.12.0 has seen the 0, and may ask for that when it returns
	down.Value, err = service.WithWeight(key.Name(), down.Value, weight)
	return []store.Command{rewrite(down.node, jsonText(down.DownRecord))}, restored, err
}

func (c *drainCall) do(ctx context.Context, ops []store.Command) error {
	a, err := c.server.config.DoFor(ctx, drainedDir.Child(c.host), c.server.command(ops...))
	c.index = a.Index
	return err
}
