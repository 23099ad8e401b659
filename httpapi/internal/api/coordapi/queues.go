package coordapi

import (
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/internal/coord"
)

func queueRoutes() map[string]methods {
	p := &producers{}
	return map[string]methods{
		"":                          {get: listQueues},
		"/{name}":                   {get: showQueue, del: purgeQueue},
		"/{name}/jobs":              {get: listJobs, post: p.addJob},
		"/{name}/jobs/{id}":         {get: showJob, del: cancelJob},
		"/{name}/batch/jobs":        {post: p.addJobs},
		"/{name}/batch/claims":      {post: claimJobs},
		"/{name}/batch/renew":       {post: renewClaims},
		"/{name}/batch/finish":      {post: finishJobs},
		"/{name}/claims":            {post: claimJob},
		"/{name}/claims/{id}":       {get: showClaim, put: renewClaim, del: endClaim},
		"/{name}/failed":            {get: listFailed},
		"/{name}/failed/{id}":       {del: dropFailed},
		"/{name}/failed/{id}/retry": {post: retryFailed},
	}
}

// jobState says what has become of a job.
type jobState struct {
	Job   string        `json:"job"`
	State coord.Outcome `json:"state"`
}

type queueCounts struct {
	Name    string `json:"name"`
	Ready   int    `json:"ready"`
	Claimed int    `json:"claimed"`
	Delayed int    `json:"delayed"`
	Failed  int    `json:"failed"`
	AtLeast bool   `json:"atLeast,omitempty"`
}

func (c *call) queue() coord.Queue { return coord.Queue{Store: c.store, Dir: c.dir} }

// isSet returns an option that is true or false.
func (p *params) isSet(name string) bool {
	text, given := p.text(name)
	set, err := strconv.ParseBool(text)
	if given && err != nil {
		p.fail("%q must be true or false, not %.40q", name, text)
	}
	return set
}

func showQueue(c *call) error {
	counter := c.counter()
	if err := c.beginRead(); err != nil {
		return err
	}
	counts, err := c.countQueue(counter, c.name, c.dir)
	if err != nil {
		return err
	}
	return c.respond(http.StatusOK, counts)
}

func (c *call) countQueue(counter *coord.Counter, name, dir string) (*queueCounts, error) {
	n, err := coord.Queue{Store: c.store, Dir: dir}.Count(c.ctx, counter)
	return &queueCounts{name, n.Ready, n.Claimed, n.Delayed, n.Failed, n.AtLeast}, err
}

func retryFailed(c *call) error {
	q := c.queue()
	q.Once = c.once()
	if err := c.begin(); err != nil {
		return err
	}
	if err := c.changeJob(q.Retry); err != nil {
		return err
	}
	return c.respond(http.StatusOK, jobState{c.id, coord.Ready})
}

func dropFailed(c *call) error {
	if err := c.begin(); err != nil {
		return err
	}
	if err := c.changeJob(c.queue().Drop); err != nil {
		return err
	}
	return c.respond(http.StatusOK, jobState{c.id, "dropped"})
}
