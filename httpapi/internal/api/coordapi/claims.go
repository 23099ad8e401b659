package coordapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// claim is the JSON of a claim. Only the response that makes it has the job's value.
type claim struct {
	held
	Queue string `json:"queue"`
	Job   string `json:"job"`
	Try   int    `json:"try"`
	value
}

func claimOf(c coord.Claim, token uint64) claim {
	return claim{
		held:  held{ID: c.Receipt(), TTL: coord.Seconds(c.TTL), Token: token, Key: c.Key, Check: check{Op: "check", Key: c.Key, PrevValue: c.Value}},
		Queue: path.Base(c.QueueDir()), Job: c.JobID, Try: c.Try,
	}
}

func claimWithValue(j *coord.Job) claim {
	shown := claimOf(j.Claim, j.Lease.Token)
	shown.value = valueOf(j.Value)
	return shown
}

// maxAlso is how many more queues a claim may name. It waits in the line of each.
const maxAlso = 9

// also returns the directories of the other queues of a claim.
func (c *call) also() (dirs []string) {
	names := c.all("also")
	if len(names) > maxAlso {
		c.fail(`"also" may be given at most %d times`, maxAlso)
		return nil
	}
	for i, name := range names {
		if c.checkName(`"also"`, name); name == c.name || slices.Contains(names[:i], name) {
			c.fail("the queue %.40q is named twice", name)
		}
		dirs = append(dirs, coord.QueuesDir+"/"+name)
	}
	return dirs
}

// rejectList rejects also=mail,bulk if no queue has that name, but a part of it names a queue that the claim would
// miss. It is not served as a list: a name may have commas, and that queue's worker must get no jobs of another.
func (c *call) rejectList(dir string, also []string) error {
	for part := range strings.SplitSeq(path.Base(dir), ",") {
		missed := path.Join(coord.QueuesDir, strings.TrimSpace(part))
		if !strings.Contains(dir, ",") || path.Dir(missed) != coord.QueuesDir || missed == c.dir || slices.Contains(also, missed) {
			continue
		}
		if page, _ := c.store.Get(c.ctx, missed, coord.Read{Limit: 1, KeysOnly: true, Stale: true}); !page.Found { // or not the caller's
			continue
		}
		if page, err := c.store.Get(c.ctx, dir, coord.Read{Limit: 1, KeysOnly: true}); page.Found || err != nil {
			return err
		}
		return invalid(fmt.Sprintf(`there is no queue %.80q, but there is %.40q: give "also" once for each queue, as in also=a&also=b. `+
			`If the comma is part of the name, create the directory %.90q`, path.Base(dir), path.Base(missed), dir))
	}
	return nil
}

// takeJobs reads the options of a request that claims jobs, and claims them. If there is none, it responds and returns nil.
func (c *call) takeJobs(count int) (jobs []*coord.Job, err error) {
	q := c.queue()
	q.TTL, q.MaxTries, q.Once = c.ttl(), c.number("maxTries", 0, maxNumber), c.once()
	until, also := c.until(), c.also()
	recalls := c.isSet("recall")
	if recalls && q.Once.Name == "" {
		c.fail(`"recall" needs the Idempotency-Key of the request that you have cancelled`)
	}
	if err := c.begin(); err != nil {
		return nil, err
	}
	for _, dir := range also { // now, and not only once the queues before it are empty
		claims := coord.Queue{Dir: dir}.ClaimsDir()
		page, err := c.store.Get(c.ctx, dir, coord.Read{Limit: 1, KeysOnly: true, Stale: true})
		if err = cmp.Or(err, c.checkWrites(claims), c.checkWrites(q.ClaimsDir())); err == nil && !page.Found {
			err = c.rejectList(dir, also)
		}
		if err != nil {
			return nil, err
		}
	}
	if recalls {
		jobs, err = q.Recall(c.ctx)
	} else {
		jobs, err = q.Claim(c.ctx, until, count, also...)
	}
	if errors.Is(err, coord.ErrEmpty) {
		c.setIndex(c.keys.index.Load())
		c.w.WriteHeader(http.StatusNoContent)
		return nil, nil
	}
	return jobs, err
}

func claimJob(c *call) error {
	raw := c.isSet("raw")
	jobs, err := c.takeJobs(1)
	if jobs == nil {
		return err
	}
	shown := claimWithValue(jobs[0])
	c.w.Header()["Location"] = []string{c.locationOf(shown)}
	if !raw {
		return c.respond(http.StatusCreated, shown)
	}
	body, h := []byte(jobs[0].Value), c.w.Header()
	for name, value := range map[string]any{
		"Claim": shown.ID, "Job": shown.Job, "Queue": shown.Queue, "Tries": shown.Try, "Token": shown.Token, "TTL": shown.TTL,
	} {
		h.Set("X-Witan-"+name, url.PathEscape(fmt.Sprint(value)))
	}
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	rest.ProtectValue(h)
	c.setIndex(c.keys.index.Load())
	c.memory.Force(len(body))
	c.w.WriteHeader(http.StatusCreated)
	reply.Body(c.w, body)
	return nil
}

// locationOf returns the URL of a new claim. Behind a proxy it is relative, as that of created.
func (c *call) locationOf(shown claim) string {
	queue := route.Queues + "/" + shown.Queue
	if rest.ShowsProxy(c.r.Header) {
		if queue = "."; shown.Queue != c.name {
			queue = "../" + shown.Queue
		}
	}
	return (&url.URL{Path: queue + "/claims/" + shown.ID}).EscapedPath()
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

// endingOnce is once for the end of a claim. Programs that are older than the header's meaning here may send one
// key for many claims, or have no access to the records. Then the key is ignored: a claim ends only once anyway.
func (c *call) endingOnce() (coord.Once, error) {
	once := c.once()
	if once.Name == "" {
		return once, nil
	}
	once.Name = digest(once.Name, c.id)
	grant, err := c.server.config.Guard.CallerOf(c.ctx).Grant(c.ctx)
	if record := store.ParseKey(once.Key(c.dir)); err != nil || !grant.Writes(record).Node || !grant.Reads(record).Node {
		return coord.Once{}, err
	}
	return once, nil
}

func endClaim(c *call) (err error) {
	q := c.queue()
	if q.Once, err = c.endingOnce(); err != nil {
		return err
	}
	delay, retry := c.duration("retry", 0)
	reason, fail := c.text("fail")
	if fail && retry {
		c.fail(`give either "retry" or "fail"`)
	}
	unused := c.isSet("unused")
	if unused && (fail || retry) {
		c.fail(`"unused" cannot be combined with "retry" or "fail"`)
	}
	if len(reason) > coord.MaxReasonBytes || !utf8.ValidString(reason) {
		c.fail(`"fail" must be UTF-8 of at most %d bytes`, coord.MaxReasonBytes)
	}
	held, err := c.claim(q)
	if err != nil {
		return err
	}
	state := coord.Done
	switch {
	case fail:
		state, err = coord.Failed, held.SetAside(c.ctx, reason)
	case unused:
		state, err = coord.Ready, held.HandBack(c.ctx)
	case retry:
		state, err = held.Fail(c.ctx, delay)
	default:
		err = held.Finish(c.ctx)
	}
	if err != nil {
		return orLost(err)
	}
	return c.respond(http.StatusOK, jobState{held.JobID, state})
}
