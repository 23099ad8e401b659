package recipe

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/openapi/client"
)

// MaxBatch is the most jobs in one call.
const MaxBatch = coord.MaxBatch

// ErrFull says that a push would exceed [Queue.MaxDepth].
var ErrFull = coord.ErrFull

// PushBatch is [Queue.PushAfter] for up to [MaxBatch] jobs. It adds all, in their order, or none. Witan only.
func (q Queue) PushBatch(ctx context.Context, values []string, delay time.Duration) ([]string, error) {
	return q.push(ctx, coord.Once{}, values, delay)
}

func (q Queue) push(ctx context.Context, once coord.Once, values []string, delay time.Duration) ([]string, error) {
	if q.MaxDepth <= 0 {
		rules := q.rules()
		rules.Once = once
		return rules.Push(ctx, delay, values...)
	}
	req, err := q.pushRequest(ctx, values, delay)
	if err != nil {
		return nil, err
	}
	if once.Name != "" {
		req.Header.Set("Idempotency-Key", once.Name)
	}
	resp, err := q.Client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusConflict {
		return nil, ErrFull
	}
	if err := client.CheckResponse(resp); err != nil {
		return nil, fmt.Errorf("adding jobs with a limit of depth: %w", err)
	}
	var added struct {
		ID   string
		Jobs []struct{ ID string }
	}
	if err := json.NewDecoder(resp.Body).Decode(&added); err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrOutcomeUnknown, err)
	}
	if len(values) == 1 {
		return []string{added.ID}, nil
	}
	ids := make([]string, len(added.Jobs))
	for i, job := range added.Jobs {
		ids[i] = job.ID
	}
	return ids, nil
}

// pushRequest asks a member to add the jobs. A member follows the depth, which a client would have to count each time.
func (q Queue) pushRequest(ctx context.Context, values []string, delay time.Duration) (*http.Request, error) {
	if err := v2key.CheckWrite(q.Dir); err != nil {
		return nil, err
	}
	dir := client.CleanKey(q.Dir)
	if path.Dir(dir) != coord.QueuesDir {
		return nil, fmt.Errorf("a limit of depth needs a queue directly in %s, not %q", coord.QueuesDir, dir)
	}
	post := func(route string, body []byte) (*http.Request, error) {
		query := url.Values{"maxDepth": {strconv.Itoa(q.MaxDepth)}, "delay": {max(delay, 0).String()}}
		target := url.URL{Path: "/v2" + dir + route, RawQuery: query.Encode()}
		return http.NewRequestWithContext(ctx, http.MethodPost, target.String(), bytes.NewReader(body))
	}
	if len(values) == 1 { // the largest values fit no batch
		return post("/jobs", []byte(values[0]))
	}
	jobs := make([]map[string][]byte, len(values))
	for i, value := range values {
		jobs[i] = map[string][]byte{"valueBase64": []byte(value)}
	}
	body, err := json.Marshal(map[string]any{"jobs": jobs})
	if err != nil {
		return nil, err
	}
	return post("/batch/jobs", body)
}

// PopBatch waits for a job, and claims up to count jobs, at most [MaxBatch]. A count above 1 needs witan; the
// leases then notice a removal only at their next renewal. A job that was tried before gets its last try alone.
//
// also has the directories of more queues, which gives priorities: it waits on all, and takes from the
// first that has a job. [Job.Dir] says which.
func (q Queue) PopBatch(ctx context.Context, count int, also ...string) ([]*Job, error) {
	return q.pop(ctx, coord.Forever, count, also)
}

// TryPopBatch is like PopBatch, but returns [ErrEmpty] instead of waiting.
func (q Queue) TryPopBatch(ctx context.Context, count int, also ...string) ([]*Job, error) {
	return q.pop(ctx, coord.NoWait, count, also)
}

func (q Queue) pop(ctx context.Context, until time.Time, count int, also []string) (jobs []*Job, _ error) {
	dirs := make([]string, len(also))
	for i, dir := range also {
		if err := v2key.CheckWrite(dir); err != nil {
			return nil, err
		}
		dirs[i] = client.CleanKey(dir)
	}
	claimed, err := q.rules().Claim(ctx, until, count, dirs...)
	for _, j := range claimed {
		jobs = append(jobs, &Job{Lease: &Lease{j.Lease}, ID: j.JobID, Value: j.Value, Try: j.Try, Dir: j.QueueDir(), claim: &j.Claim})
	}
	return jobs, err
}

// AckBatch is [Queue.Ack] for up to [MaxBatch] jobs of this queue. It returns the receipts whose claims
// were gone. A lease that was not detached ends at its next renewal. Witan only.
func (q Queue) AckBatch(ctx context.Context, receipts []string) (lost []string, _ error) {
	claims, err := q.rules().ClaimsOf(receipts)
	if err != nil {
		return nil, err
	}
	return claims.Finish(ctx)
}
