package check

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Sent is the attempt to add a job or to publish a message. Its value is unique in the run.
type Sent struct {
	Value        string
	ID           string // "" unless it was acknowledged
	Call, Return time.Duration
	Delay        time.Duration // of a job
}

// Item is a job or a message, as a member has shown it.
type Item struct{ ID, Value string }

// Claim is a job in the hands of a worker.
type Claim struct {
	Hold
	Item
	Try      int             // 0 if it was not counted
	Finished history.Outcome // of saying that the job is done; "" if the worker did not
	PutOff   time.Duration   // the delay with which the job was given back, if that was acknowledged
	SetAside bool            // the worker has set the job aside, and that was acknowledged
}

// Removal is the attempt to cancel a job or to purge a queue.
type Removal struct {
	ID           string // "" for a purge
	Call, Return time.Duration
	Outcome      history.Outcome
}

// Queue is all that is known of a queue.
type Queue struct {
	Name     string
	MaxTries int // of all workers; 0 means for ever
	Pushes   []Sent
	Claims   []Claim
	Removals []Removal
	Revivals map[string]int // by ID: the requests to retry a failed job, whatever their outcome
	Left     []Item         // the jobs that it has at the end: due, delayed or failed
}

// job is what concerns one value of a Queue.
type job struct {
	push   *Sent
	claims []Claim // by token
	left   int
	ids    map[string]bool
}

// Jobs checks that each job is added once, is not lost, does not outlive its removal, is finished once and by its last claim,
// and is tried no more often than allowed. If the wall clocks were right, it also checks that no job is handed out before it is due.
func (q *Queue) Jobs(clocksRight bool) (out []Violation) {
	jobs := map[string]*job{}
	of := func(i Item) *job {
		j := cmp.Or(jobs[i.Value], &job{ids: map[string]bool{}})
		if jobs[i.Value] = j; i.ID != "" {
			j.ids[i.ID] = true
		}
		return j
	}
	for i, p := range q.Pushes {
		of(Item{p.ID, p.Value}).push = &q.Pushes[i]
	}
	for _, c := range q.Claims {
		j := of(c.Item)
		j.claims = append(j.claims, c)
	}
	for _, i := range q.Left {
		of(i).left++
	}
	for _, value := range slices.Sorted(maps.Keys(jobs)) {
		j := jobs[value]
		slices.SortFunc(j.claims, func(a, b Claim) int { return cmp.Compare(a.Token, b.Token) })
		report := func(check, problem string) {
			if problem != "" {
				out = append(out, violation(check, nil, "%s: the job %q %s: ids %v, push %+v, claims %+v",
					q.Name, value, problem, slices.Sorted(maps.Keys(j.ids)), j.push, j.claims))
			}
		}
		if j.push == nil || len(j.ids) > 1 || j.left > 1 {
			report("job-doubled", "is there more often than it was added")
			continue
		}
		report("job-lost", j.lost(q))
		report("job-removed", j.outlivedRemoval(q))
		report("job-finished", j.finishedWrongly())
		report("job-tries", j.triedTooOften(q))
		if clocksRight {
			report("job-early", j.early())
		}
	}
	return out
}

func (j *job) lost(q *Queue) string {
	if len(j.ids) == 0 || j.left > 0 {
		return ""
	}
	if n := len(j.claims); n > 0 && (j.claims[n-1].Finished == history.OK || j.claims[n-1].Finished == history.Unknown) {
		return ""
	}
	for _, r := range q.Removals {
		if (r.ID == "" || j.ids[r.ID]) && (r.Outcome == history.Unknown || r.Outcome == history.OK && r.Return >= j.push.Call) {
			return ""
		}
	}
	return "is gone, and its last worker has not finished it"
}

// outlivedRemoval also objects if a job was said to be missing while it moved between two states.
func (j *job) outlivedRemoval(q *Queue) string {
	for _, r := range q.Removals {
		purged := r.ID == "" && j.push.ID != "" && j.push.Return < r.Call
		if r.Outcome == history.Unknown || !purged && !j.ids[r.ID] {
			continue
		}
		cancelled := !purged && r.Outcome == history.OK
		if j.left > 0 || slices.ContainsFunc(j.claims, func(c Claim) bool {
			return c.Kept > r.Return || c.Finished == history.OK && (cancelled || c.Ended > r.Return)
		}) {
			return fmt.Sprintf("has outlived %+v", r)
		}
	}
	return ""
}

func (j *job) finishedWrongly() string {
	switch i := slices.IndexFunc(j.claims, func(c Claim) bool { return c.Finished == history.OK }); {
	case i < 0:
	case i < len(j.claims)-1:
		return "was finished by a claim that is not its last"
	case j.left > 0:
		return "was finished, and is still there"
	}
	return ""
}

// triedTooOften relies on the count of tries, which rises with each claim and begins anew only with a revival.
func (j *job) triedTooOften(q *Queue) string {
	last, restarts := 0, 0
	for _, c := range j.claims {
		if c.Try == 0 {
			continue
		}
		if c.Try <= last {
			restarts++
		}
		if last = c.Try; restarts > q.Revivals[c.ID] || q.MaxTries > 0 && c.Try > q.MaxTries {
			return "has a try too many, or one that was not counted"
		}
		if c.SetAside {
			last = math.MaxInt // any further try needs a revival
		}
	}
	return ""
}

func (j *job) early() string {
	due := j.push.Call + j.push.Delay
	for _, c := range j.claims {
		if c.From < due {
			return "was handed out before " + due.String()
		}
		if c.PutOff > 0 {
			due = c.Ended + c.PutOff
		}
	}
	return ""
}
