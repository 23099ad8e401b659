package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/contender"
)

// The owner of a claim is a result of newID, then tryMarker and the try if that is counted, and
// lastMarker if no try is left. So whoever has the receipt can end the claim without a read.
const (
	tryMarker  = "-try"
	lastMarker = "-last"
)

// MaxReasonBytes is the longest reason for which a job is set aside.
const MaxReasonBytes = 1024

// Claim is the entry by which a worker holds a job. Its Value is the owner.
type Claim struct {
	Entry
	JobID string
	Try   int // from 1; 0 if the claim is not counted

	queue Queue
	last  bool
}

// Outcome is the state of a job, as after its claim has ended.
type Outcome string

// The outcomes.
const (
	Done    Outcome = "done"
	Ready   Outcome = "ready"
	Claimed Outcome = "claimed"
	Delayed Outcome = "delayed"
	Failed  Outcome = "failed"
)

func (q Queue) newClaim(id string, try int) Claim {
	c := Claim{Entry: Entry{Store: q.Store, Key: q.key(claimsDir, id), Value: newID(q.TTL), TTL: q.TTL}, JobID: id, Try: try, queue: q}
	if try > 0 {
		c.Value += tryMarker + strconv.Itoa(try)
	}
	if c.last = try > 0 && try == q.MaxTries; c.last {
		c.Value += lastMarker
	}
	return c
}

// IsLast reports whether the job has no try left after this one.
func (c Claim) IsLast() bool { return c.last }

// QueueDir returns the directory of the job's queue.
func (c Claim) QueueDir() string { return c.queue.Dir }

// Receipt names the claim for ClaimOf.
func (c Claim) Receipt() string { return c.JobID + "." + c.Value }

// ClaimOf returns the claim that a receipt names. If the queue has no TTL, it has the one in the receipt.
func (q Queue) ClaimOf(receipt string) (Claim, error) {
	dot := strings.LastIndexByte(receipt, '.')
	id, owner := receipt[:max(dot, 0)], receipt[dot+1:]
	if !isName(id) || owner == "" {
		return Claim{}, fmt.Errorf("%.80q is not a receipt of a job", receipt)
	}
	c := Claim{Entry: Entry{Store: q.Store, Key: q.key(claimsDir, id), Value: owner, TTL: cmp.Or(q.TTL, contender.TTLIn(owner), DefaultTTL)}, JobID: id, queue: q}
	owner, c.last = strings.CutSuffix(owner, lastMarker)
	c.Try = numberIn(owner, tryMarker)
	return c, nil
}

// ending returns the first operation of a batch that ends the claim. A client only checks the claim
// there and removes it afterwards, so that it can repeat the batch if the response is lost.
func (c Claim) ending() Op {
	if c.inMember() {
		return c.removal()
	}
	return c.Guard()
}

// ended removes the claim after a batch that began with ending, and returns the error to report.
func (c Claim) ended(ctx context.Context, err error) error {
	if err == nil && c.inMember() {
		return nil
	}
	cause := c.cause(err)
	if err == nil || cause.Gone() && cause.Op > 0 { // the job has left, in this batch or before
		c.CleanUp(ctx)
	}
	return c.orRemoved(err)
}

// recording adds the record of the request, if it has a Once, to operations that end the claim. A claim ends
// only once, so the record needs no condition.
func (c Claim) recording(ops ...Op) []Op {
	if q := c.queue; q.Once.given() {
		return append(ops, q.Once.write(Set, q.Dir, "ended"))
	}
	return ops
}

// unlessRepeated returns err, or nil if the claim is gone because an earlier copy of the request has ended it.
func (c Claim) unlessRepeated(ctx context.Context, err error) error {
	if errors.Is(err, ErrRemoved) {
		if earlier, err := c.recall(ctx, c.queue.Dir, c.queue.Once); earlier != nil || err != nil {
			return err
		}
	}
	return err
}

// finishing returns the operations that remove the job after first.
func (c Claim) finishing(first Op, counted bool) []Op {
	ops := []Op{first, {Kind: Delete, Key: c.queue.JobKey(c.JobID)}}
	if counted {
		ops = append(ops, Op{Kind: Delete, Key: c.queue.key(triesDir, c.JobID)})
	}
	return ops
}

// Finish removes a job that is done. If the claim is gone it returns ErrRemoved and leaves the job, which
// another worker may have by now.
func (c Claim) Finish(ctx context.Context) error {
	err := c.Write(ctx, c.recording(c.finishing(c.ending(), c.Try > 0)...)...)
	if cause := c.cause(err); cause.Gone() && cause.Op == 2 { // somebody has removed the count
		err = c.Write(ctx, c.recording(c.finishing(c.ending(), false)...)...)
	}
	switch cause := c.cause(err); {
	case err == nil || c.inMember():
	case cause.Gone() && cause.Op == 1: // usually by an attempt whose response was lost
		err = nil
	case cause.Reason == Other && !cause.Temporary && ctx.Err() == nil: // no batches, as in etcd
		err = c.finishInSteps(ctx)
	}
	return c.unlessRepeated(ctx, c.ended(ctx, err))
}

// finishInSteps renews the claim first, so that it outlasts the removal unless this process is paused.
func (c Claim) finishInSteps(ctx context.Context) error {
	_, err := Retry(ctx, c.Store, func() ([]Node, error) {
		if _, err := c.Refresh(ctx); err != nil {
			return nil, err
		}
		return c.Keys.Do(ctx, Op{Kind: Delete, Key: c.queue.JobKey(c.JobID)})
	})
	if c.cause(err).Gone() {
		return nil
	}
	return err
}

// Fail ends the claim of a job that could not be done. After its last try the job is set aside.
// Otherwise it is due again after delay. If the claim is gone it returns ErrRemoved.
func (c Claim) Fail(ctx context.Context, delay time.Duration) (Outcome, error) {
	switch {
	case c.last:
		return Failed, c.SetAside(ctx, "")
	case delay <= 0:
		return Ready, c.unlessRepeated(ctx, c.orRemoved(c.Write(ctx, c.recording(c.removal())...)))
	}
	job, tries, err := c.job(ctx)
	if err == nil {
		err = c.ended(ctx, c.queue.putOff(ctx, c.recording(c.ending()), job, tries, delay))
	}
	return Delayed, c.unlessRepeated(ctx, err)
}

// SetAside ends the claim and moves the job to Dir/failed, whatever tries it has left. If the claim
// is gone it returns ErrRemoved.
func (c Claim) SetAside(ctx context.Context, reason string) error {
	if len(reason) > MaxReasonBytes {
		return fmt.Errorf("the reason has %d bytes, and may have at most %d", len(reason), MaxReasonBytes)
	}
	job, tries, err := c.job(ctx)
	if err == nil {
		err = c.ended(ctx, c.queue.setAside(ctx, c.recording(c.ending()), job, tries, reason))
	}
	return c.unlessRepeated(ctx, err)
}

// job reads the job. If that is gone, it ends the claim and returns ErrRemoved.
func (c Claim) job(ctx context.Context) (job Node, tries int, _ error) {
	if c.inMember() { // the claim may have been made on another member
		if _, err := c.Sync(ctx, c.queue.Dir); err != nil {
			return job, 0, err
		}
	}
	job, count, err := c.queue.inspector(1).counted(ctx, c.JobID)
	if err == nil && job.Key == "" {
		c.CleanUp(ctx)
		err = ErrRemoved
	}
	tries, _ = noteOn(job, count)
	return job, tries, err
}
