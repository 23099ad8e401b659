package services

import (
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/service"
)

// hostState is the response to GET /v2/drains/HOST: what a drain, or its end, would affect.
type hostState struct {
	Host      string                    `json:"host"`
	Drain     *service.Drain            `json:"drain,omitempty"`
	Instances []service.DrainedInstance `json:"instances"`
}

// serveState responds with the host as the caller may see it. The owner of one service needs to know why its instance
// has weight 0, but not the drain's reason or author, which may concern other services.
func (c *drainCall) serveState(w http.ResponseWriter, r *http.Request) error {
	if err := c.parse(r); err != nil {
		return invalid(err)
	}
	ctx := r.Context()
	access.RecordOf(ctx).SetKey(drainedDir.Child(c.host))
	rights, err := c.server.rights(ctx, Query{})
	if err != nil {
		return err
	}
	l, err := Read(ctx, c.server.source, Query{Rights: rights, Quorum: true, Down: true, host: c.host})
	if err != nil {
		return err
	}
	d, err := c.server.readDrain(ctx, c.host)
	if err != nil {
		return err
	}
	state := hostState{Host: c.host, Instances: c.drained(l, d).Instances}
	switch {
	case d.node == nil:
	case rights.shows(drainedDir):
		state.Drain = &d.Drain
	case len(state.Instances) > 0:
		state.Drain = &service.Drain{Host: c.host, Since: d.Since}
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header()[reply.HeaderIndex] = []string{strconv.FormatUint(l.Index, 10)}
	reply.JSON(w, http.StatusOK, state, "\n")
	return nil
}
