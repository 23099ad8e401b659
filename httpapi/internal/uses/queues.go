package uses

import (
	"errors"
	"net/http"

	"github.com/witan-kv/witan/internal/coord"
)

func queueRoutes() map[string]methods {
	return map[string]methods{
		"":                          {get: listQueues},
		"/{name}":                   {get: showQueue},
		"/{name}/jobs":              {post: addJob},
		"/{name}/claims":            {post: claimJob},
		"/{name}/claims/{id}":       {get: showClaim, put: renewClaim, del: endClaim},
		"/{name}/failed":            {get: listFailed},
		"/{name}/failed/{id}":       {del: dropFailed},
		"/{name}/failed/{id}/retry": {post: retryFailed},
	}
}

// claim is the JSON of a claim. Only the response that makes it has the job's value.
type claim struct {
	held
	Job string `json:"job"`
	Try int    `json:"try"`
	value
}

func claimOf(c coord.Claim, token uint64) claim {
	return claim{
		held: held{ID: c.Receipt(), TTL: coord.Seconds(c.TTL), Token: token, Key: c.Key, Check: check{Op: "check", Key: c.Key, PrevValue: c.Value}},
		Job:  c.JobID, Try: c.Try,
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

func addJob(c *call) error {
	q, value := c.queue(), c.body()
	q.Once = c.once()
	delay, _ := c.duration("delay", 0)
	if err := c.begin(); err != nil {
		return err
	}
	id, err := q.Push(c.ctx, value, delay)
	if err != nil {
		return err
	}
	return c.respond(http.StatusCreated, item{ID: id})
}

func claimJob(c *call) error {
	q := c.queue()
	q.TTL, q.MaxTries, q.Once = c.ttl(), c.number("maxTries", 0, maxNumber), c.once()
	until := c.until()
	if err := c.begin(); err != nil {
		return err
	}
	job, err := q.Claim(c.ctx, until)
	if errors.Is(err, coord.ErrEmpty) {
		c.setIndex(c.keys.index.Load())
		c.w.WriteHeader(http.StatusNoContent)
		return nil
	}
	if err != nil {
		return err
	}
	shown := claimOf(job.Claim, job.Lease.Token)
	shown.value = valueOf(job.Value)
	return c.created(shown.ID, shown)
}

// claim begins a request for the claim in the path.
func (c *call) claim(q coord.Queue) (coord.Claim, error) {
	held, err := q.ClaimOf(c.id)
	if err != nil {
		c.fail(`%.80q is not the id of a claim: send the "id" that the claim has returned, and not that of the job`, c.id)
	}
	return held, c.begin()
}

func showClaim(c *call) error {
	held, err := c.claim(c.queue())
	if err != nil {
		return err
	}
	n, err := held.Read(c.ctx)
	if err != nil {
		return orLost(err)
	}
	shown := claimOf(held, n.Created)
	shown.TTL = n.TTL
	return c.respond(http.StatusOK, shown)
}

func renewClaim(c *call) error {
	q := c.queue()
	q.TTL = c.ttl()
	held, err := c.claim(q)
	if err != nil {
		return err
	}
	n, err := held.Refresh(c.ctx)
	if err != nil {
		return orLost(err)
	}
	return c.respond(http.StatusOK, claimOf(held, n.Created))
}

func endClaim(c *call) error {
	delay, retry := c.duration("retry", 0)
	held, err := c.claim(c.queue())
	if err != nil {
		return err
	}
	state := coord.Done
	if retry {
		state, err = held.Fail(c.ctx, delay)
	} else {
		err = held.Finish(c.ctx)
	}
	if err != nil {
		return orLost(err)
	}
	return c.respond(http.StatusOK, jobState{held.JobID, state})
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

func listFailed(c *call) error {
	p := c.paging()
	if err := c.begin(); err != nil {
		return err
	}
	jobs, values := []item{}, c.valueBudget()
	for n, err := range c.queue().Failed(c.ctx, coord.Read{After: p.after, Limit: p.limit + 1, MaxBytes: maxResponseBytes}) {
		if err != nil {
			return err
		}
		if len(jobs) == p.limit || values.full() {
			return c.respondPage("jobs", jobs, jobs[len(jobs)-1].ID)
		}
		if err := values.add(n.Value); err != nil {
			return err
		}
		jobs = append(jobs, item{n.Name(), valueOf(n.Value)})
	}
	return c.respondPage("jobs", jobs, "")
}

func retryFailed(c *call) error {
	q := c.queue()
	q.Once = c.once()
	if err := c.begin(); err != nil {
		return err
	}
	if err := q.Retry(c.ctx, c.id); err != nil {
		return err
	}
	return c.respond(http.StatusOK, jobState{c.id, coord.Ready})
}

func dropFailed(c *call) error {
	if err := c.begin(); err != nil {
		return err
	}
	if err := c.queue().Drop(c.ctx, c.id); err != nil {
		return err
	}
	return c.respond(http.StatusOK, jobState{c.id, "dropped"})
}
