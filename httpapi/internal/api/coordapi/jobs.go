package coordapi

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// job is the JSON of a job in any state.
type job struct {
	item
	State  coord.Outcome `json:"state"`
	Tries  int           `json:"tries"`
	Age    *int64        `json:"age,omitempty"` // seconds; nil if the history no longer tells
	Due    time.Time     `json:"due,omitzero"`
	Reason string        `json:"reason,omitempty"`
}

func (c *call) jobOf(j coord.JobInfo) job {
	shown := job{item: item{j.ID, valueOf(j.Value)}, State: j.State, Tries: j.Tries, Reason: j.Reason}
	if due := j.Due.UTC(); due.Year() > 0 && due.Year() <= 9999 { // JSON has no other years, but a key's name may
		shown.Due = due
	}
	if age, known := ageOf(c.ctx, c.keys.backend, j.Node, c.server.config.Now()); known {
		shown.Age = new(int64(age / time.Second))
	}
	return shown
}

// producers has the handlers that add jobs.
type producers struct{ depths coord.Depths }

func (p *producers) addJob(c *call) error {
	value := c.body()
	ids, err := p.push(c, value)
	if err != nil {
		return err
	}
	return c.created(ids[0], item{ID: ids[0]})
}

// push reads the options of a request that adds jobs, and adds them.
func (p *producers) push(c *call, values ...string) ([]string, error) {
	q := c.queue()
	q.Once = c.once()
	delay, _ := c.duration("delay", 0)
	limit := c.number("maxDepth", 0, maxNumber)
	if limit > 0 && len(values) > limit {
		c.fail(`%d jobs never fit a "maxDepth" of %d`, len(values), limit)
	}
	if err := c.begin(); err != nil {
		return nil, err
	}
	if limit == 0 {
		return q.Push(c.ctx, delay, values...)
	}
	if err := c.checkWrites(q.PushDir(delay)); err != nil {
		return nil, err
	}
	ids, err := p.depths.Push(c.ctx, q, limit, delay, values...)
	if errors.Is(err, coord.ErrFull) {
		err = withStatus(http.StatusConflict, fmt.Errorf("%w: it would have more jobs than maxDepth=%d allows", err, limit))
	}
	return ids, err
}

// checkWrites returns an error unless the caller may write all keys below dir.
func (c *call) checkWrites(dir string) error {
	grant, err := c.server.config.Guard.CallerOf(c.ctx).Grant(c.ctx)
	if err == nil && !grant.Writes(store.ParseKey(dir)).Below {
		return reply.V2(access.Lacks(c.ctx, "write", store.ParseKey(dir+"/*")))
	}
	return err
}

func listJobs(c *call) error {
	if c.isSet("ready") {
		return listReady(c)
	}
	return c.respondJobs(c.queue().Jobs, coord.JobInfo.Position)
}

// listReady responds with the jobs that the next claims would get. It has no further pages.
func listReady(c *call) error {
	limit := c.number("limit", defaultPage, maxPage)
	if err := c.begin(); err != nil {
		return err
	}
	ready, err := c.queue().Ready(c.ctx, coord.Read{Limit: limit, MaxBytes: maxResponseBytes})
	if err != nil {
		return err
	}
	jobs, values := []job{}, c.valueBudget()
	for _, j := range ready {
		if err := values.add(j.Value); err != nil {
			return err
		}
		jobs = append(jobs, c.jobOf(j))
	}
	return c.respondPage("jobs", jobs, "")
}

func listFailed(c *call) error { return c.respondJobs(c.queue().Failed, coord.JobInfo.Name) }

// respondJobs responds with a page of list. position says where the page after a job begins.
func (c *call) respondJobs(list func(context.Context, coord.Read) iter.Seq2[coord.JobInfo, error], position func(coord.JobInfo) string) error {
	p := c.paging()
	if err := c.begin(); err != nil {
		return err
	}
	jobs, values, last := []job{}, c.valueBudget(), ""
	for j, err := range list(c.ctx, coord.Read{After: p.after, Limit: p.limit + 1, MaxBytes: maxResponseBytes}) {
		if err != nil {
			return err
		}
		if len(jobs) == p.limit || values.full() {
			return c.respondPage("jobs", jobs, last)
		}
		if err := errors.Join(values.add(j.Value), values.add(j.Reason)); err != nil {
			return err
		}
		jobs, last = append(jobs, c.jobOf(j)), position(j)
	}
	return c.respondPage("jobs", jobs, "")
}

func showJob(c *call) error {
	if err := c.begin(); err != nil {
		return err
	}
	_, j, err := coord.WithJobID(c.ctx, c.id, c.queue().Job)
	if err != nil {
		return orNoJob(err)
	}
	return c.respond(http.StatusOK, c.jobOf(j))
}

func cancelJob(c *call) error {
	q := c.queue()
	q.Once = c.once()
	if err := c.begin(); err != nil {
		return err
	}
	_, was, err := coord.WithJobID(c.ctx, c.id, q.Cancel)
	if err != nil {
		return orNoJob(err)
	}
	return c.respond(http.StatusOK, struct {
		jobState
		Was coord.Outcome `json:"was,omitempty"`
	}{jobState{c.id, "dropped"}, was})
}

// changeJob applies change to the job of the path. Responses keep the id as it was sent, so that a repeat gets the same.
func (c *call) changeJob(change func(context.Context, string) error) error {
	_, _, err := coord.WithJobID(c.ctx, c.id, func(ctx context.Context, id string) (struct{}, error) { return struct{}{}, change(ctx, id) })
	return err
}

func orNoJob(err error) error {
	if errors.Is(err, coord.ErrNoJob) {
		return notFound(err.Error())
	}
	return err
}

func purgeQueue(c *call) error {
	if err := c.checkWrites(c.dir); err != nil && c.err == nil { // the purge of an empty queue only reads
		return err
	}
	q := c.queue()
	if q.Once = c.once(); !c.isSet("all") {
		c.fail("this request removes every job of the queue; confirm that with all=true")
	}
	if err := c.begin(); err != nil {
		return err
	}
	if err := q.Purge(c.ctx); err != nil {
		return err
	}
	return c.respond(http.StatusOK, queueCounts{Name: c.name})
}
