package workload

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

const (
	modelSteps = 40 // on one pair of queues
	modelPause = 80 * time.Millisecond
)

// The states of a job. The API does not show jobGone.
const (
	jobReady   = "ready"
	jobClaimed = "claimed"
	jobDelayed = "delayed"
	jobFailed  = "failed"
	jobGone    = "gone"
)

// shownJob is what a listing says of a job.
type shownJob struct {
	ID, Value, State, Reason string
	Tries                    int
}

type modelJob struct {
	shownJob
	queue   string
	receipt string // of its last claim, which is valid while the job is claimed
}

// queueModel predicts the responses of two queues that only one client uses. The client changes members between
// requests, so each member has to see what the others have acknowledged. No claim or delay ends by itself.
type queueModel struct {
	*useClient
	names   []string
	jobs    []*modelJob
	journal []string
	over    bool // the state is no longer known
}

// followModel sends random requests to two new queues, until a request has an unknown outcome.
func followModel(ctx context.Context, c *useClient) {
	m := &queueModel{useClient: c, names: c.uniques(2)}
	steps := []func(context.Context, string){m.add, m.add, m.add, m.claim, m.claim, m.claim, m.end, m.end, m.changeAll, m.remove, m.list, m.list}
	for i := 0; i < modelSteps && !m.over && harness.Sleep(ctx, modelPause) == nil; i++ {
		if c.rng.IntN(2) == 0 {
			c.moveOn()
		}
		steps[c.rng.IntN(len(steps))](ctx, m.names[c.rng.IntN(2)])
	}
}

// ask sends a request, such as "GET NAME/jobs", that must get the status want.
func (m *queueModel) ask(ctx context.Context, request, body string, want int) apiclient.UseAnswer {
	method, target, _ := strings.Cut(request, " ")
	base := m.connection().Base
	a := m.sendBody(ctx, method, "/queues/"+target, body, http.StatusOK, http.StatusCreated, http.StatusNoContent, http.StatusNotFound, http.StatusConflict)
	m.journal = append(m.journal, fmt.Sprintf("%v %s %s %s: %d", m.now(), base, request, body, a.Status))
	m.over = m.over || a.Status == 0
	if m.require(a.Status == want, "the status should be %d", want) {
		m.driver.Report.Count("responses predicted", 1)
	}
	return a
}

// require reports a violation unless ok is true or the state is unknown. It returns whether the model still holds.
func (m *queueModel) require(ok bool, format string, args ...any) bool {
	if !ok && !m.over {
		m.over = true
		m.driver.Report.Violatef("queue-model", "%s, after\n%s", fmt.Sprintf(format, args...), strings.Join(m.journal, "\n"))
	}
	return !m.over
}

// in returns the jobs of a queue that have one of the states, or all its jobs, oldest first.
func (m *queueModel) in(queue string, states ...string) []*modelJob {
	return slices.DeleteFunc(slices.Clone(m.jobs), func(j *modelJob) bool {
		return j.queue != queue || states != nil && !slices.Contains(states, j.State)
	})
}

// everClaimed returns the jobs of a queue that have a receipt, valid or not.
func (m *queueModel) everClaimed(queue string) []*modelJob {
	return slices.DeleteFunc(m.in(queue), func(j *modelJob) bool { return j.receipt == "" })
}

func okIf(found bool) int {
	if found {
		return http.StatusOK
	}
	return http.StatusNotFound
}

// add adds jobs with a maxDepth that is just enough, or one too low.
func (m *queueModel) add(ctx context.Context, queue string) {
	values, state, want := m.uniques(1+m.rng.IntN(jobsAtOnce)), jobReady, http.StatusCreated
	limit := len(m.in(queue, jobReady, jobClaimed, jobDelayed)) + len(values)
	if limit > len(values) && m.rng.IntN(3) == 0 {
		limit, want = limit-1, http.StatusConflict
	}
	query := fmt.Sprint("?maxDepth=", limit)
	if m.drift == 0 && m.rng.IntN(4) == 0 {
		query, state = query+"&delay=1h", jobDelayed
	}
	var added []apiclient.UseAnswer
	if len(values) == 1 {
		added = append(added, m.ask(ctx, "POST "+queue+"/jobs"+query, values[0], want))
	} else {
		added = m.ask(ctx, "POST "+queue+"/batch/jobs"+query, jobsBody(values), want).Jobs
	}
	if want == http.StatusCreated && m.require(len(added) == len(values), "%d jobs have got an id", len(added)) {
		for i, a := range added {
			m.jobs = append(m.jobs, &modelJob{shownJob: shownJob{ID: a.ID, Value: values[i], State: state}, queue: queue})
		}
	}
}

// claim claims jobs of a queue, or else of the other queue.
func (m *queueModel) claim(ctx context.Context, queue string) {
	other, want := m.names[1-slices.Index(m.names, queue)], http.StatusCreated
	ready := m.in(queue, jobReady)
	if len(ready) == 0 {
		ready = m.in(other, jobReady)
	}
	if len(ready) == 0 {
		want = http.StatusNoContent
	}
	var claims []apiclient.UseAnswer
	if query := "?ttl=1h&also=" + other; m.rng.IntN(3) == 0 {
		claims = m.ask(ctx, "POST "+queue+"/batch/claims"+query+"&count=2", "", want).Claims
	} else {
		claims = append(claims, m.ask(ctx, fmt.Sprint("POST ", queue, "/claims", query, "&raw=", m.rng.IntN(2) == 0), "", want))
	}
	if len(ready) == 0 || !m.require(len(claims) == 1 || len(claims) == 2, "there are %d claims", len(claims)) {
		return
	}
	for _, a := range claims {
		i := slices.IndexFunc(ready, func(j *modelJob) bool {
			return j.queue == a.Queue && j.shownJob == shownJob{ID: a.Job, Value: a.Value, State: jobReady, Tries: a.Try - 1}
		})
		if m.require(i >= 0, "%+v is not the next try of a ready job in %s", a, ready[0].queue) {
			ready[i].State, ready[i].Tries, ready[i].receipt = jobClaimed, a.Try, a.ID
		}
	}
}

// end finishes a job, gives it back or sets it aside.
func (m *queueModel) end(ctx context.Context, queue string) {
	jobs := m.everClaimed(queue)
	if len(jobs) == 0 {
		return
	}
	j, reason := jobs[m.rng.IntN(len(jobs))], m.unique()
	how := []struct{ query, state, reason string }{{"", jobGone, ""}, {"?retry=0", jobReady, ""}, {"?fail=" + reason, jobFailed, reason}}[m.rng.IntN(3)]
	if m.ask(ctx, "DELETE "+queue+"/claims/"+j.receipt+how.query, "", okIf(j.State == jobClaimed)).Status == http.StatusOK {
		j.State, j.Reason = how.state, how.reason
	}
}

// changeAll renews or finishes all claims in one batch, also those that have ended.
func (m *queueModel) changeAll(ctx context.Context, queue string) {
	var receipts, lost []string
	verb := []string{"renew", "finish"}[m.rng.IntN(2)]
	for _, j := range m.everClaimed(queue) {
		if receipts = append(receipts, j.receipt); j.State != jobClaimed {
			lost = append(lost, j.receipt)
		} else if verb == "finish" {
			j.State = jobGone
		}
	}
	if receipts != nil {
		a := m.ask(ctx, "POST "+queue+"/batch/"+verb, idsBody(receipts), http.StatusOK)
		m.require(slices.Equal(a.Lost, lost), "the lost claims are %v, and should be %v", a.Lost, lost)
	}
}

// remove cancels a job or purges the queue. The workers must learn of that at their next renewal.
func (m *queueModel) remove(ctx context.Context, queue string) {
	jobs := m.in(queue)
	if len(jobs) == 0 || m.rng.IntN(3) == 0 {
		m.ask(ctx, "DELETE "+queue+"?all=true", "", http.StatusOK)
	} else {
		jobs = jobs[m.rng.IntN(len(jobs)):][:1]
		m.ask(ctx, "DELETE "+queue+"/jobs/"+jobs[0].ID, "", okIf(jobs[0].State != jobGone))
	}
	for _, j := range jobs {
		if j.State == jobClaimed {
			m.ask(ctx, "PUT "+queue+"/claims/"+j.receipt, "", http.StatusNotFound)
		}
		j.State = jobGone
	}
}

func shown(a apiclient.UseAnswer) shownJob {
	return shownJob{a.ID, a.Value, a.State, a.Reason, a.Tries}
}

// list reads all jobs in small pages, and one job by its id.
func (m *queueModel) list(ctx context.Context, queue string) {
	var got, want []shownJob
	for query := "limit=4"; query != "" && len(got) <= len(m.jobs); {
		page := m.ask(ctx, "GET "+queue+"/jobs?"+query, "", http.StatusOK)
		for _, a := range page.Jobs {
			got = append(got, shown(a))
		}
		query = page.NextQuery
	}
	for _, j := range slices.Concat(m.in(queue, jobReady, jobClaimed), m.in(queue, jobDelayed), m.in(queue, jobFailed)) {
		want = append(want, j.shownJob)
	}
	if jobs := m.in(queue); m.require(slices.Equal(got, want), "the jobs are %+v, and should be %+v", got, want) && len(jobs) > 0 {
		j := jobs[m.rng.IntN(len(jobs))]
		a := m.ask(ctx, "GET "+queue+"/jobs/"+j.ID, "", okIf(j.State != jobGone))
		m.require(j.State == jobGone || shown(a) == j.shownJob, "the job is %+v, and should be %+v", shown(a), j.shownJob)
	}
}
