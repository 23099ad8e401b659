package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The owner of a claim is a result of newID, then tryMarker and the try if that is counted, and
// lastMarker if no try is left. So whoever has the receipt can end the claim without a read.
const (
	tryMarker  = "-try"
	lastMarker = "-last"
)

// Claim is the entry by which a worker holds a job. Its Value is the owner.
type Claim struct {
	Entry
	JobID string
	Try   int // from 1; 0 if the claim is not counted

	queue Queue
	last  bool
}

// Outcome is the state of a job after its claim has ended.
type Outcome string

// The outcomes.
const (
	Done    Outcome = "done"
	Ready   Outcome = "ready"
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

// Receipt names the claim for ClaimOf.
func (c Claim) Receipt() string { return c.JobID + "." + c.Value }

// ClaimOf returns the claim that a receipt names. If the queue has no TTL, it has the one in the receipt.
func (q Queue) ClaimOf(receipt string) (Claim, error) {
	dot := strings.LastIndexByte(receipt, '.')
	id, owner := receipt[:max(dot, 0)], receipt[dot+1:]
	if !isName(id) || owner == "" {
		return Claim{}, fmt.Errorf("%q is not a receipt of a job", receipt)
	}
	c := Claim{Entry: Entry{Store: q.Store, Key: q.key(claimsDir, id), Value: owner, TTL: cmp.Or(q.TTL, ttlIn(owner), DefaultTTL)}, JobID: id, queue: q}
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

// Finish removes a job that is done. If the claim is gone it returns ErrRemoved and leaves the job, which
// another worker may have by now.
func (c Claim) Finish(ctx context.Context) error {
	ops := []Op{c.ending(), {Kind: Delete, Key: c.queue.JobKey(c.JobID)}}
	if c.Try > 0 {
		ops = append(ops, Op{Kind: Delete, Key: c.queue.key(triesDir, c.JobID)})
	}
	err := c.Write(ctx, ops...)
	if cause := c.cause(err); cause.Gone() && cause.Op == 2 { // somebody has removed the count
		err = c.Write(ctx, ops[:2]...)
	}
	switch cause := c.cause(err); {
	case err == nil || c.inMember():
	case cause.Gone() && cause.Op == 1: // usually by an attempt whose response was lost
		err = nil
	case cause.Reason == Other && !cause.Temporary && ctx.Err() == nil: // no batches, as in etcd
		err = c.finishInSteps(ctx)
	}
	return c.ended(ctx, err)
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
	if !c.last && delay <= 0 {
		return Ready, c.Remove(ctx)
	}
	q := c.queue
	if q.inMember() { // the claim may have been made on another member
		if _, err := q.Sync(ctx, q.Dir); err != nil {
			return "", err
		}
	}
	job, tries, _, err := q.readJob(ctx, c.JobID)
	if errors.Is(err, errOvertaken) {
		c.CleanUp(ctx)
		return "", ErrRemoved
	}
	if err != nil {
		return "", err
	}
	if c.last {
		return Failed, c.ended(ctx, q.setAside(ctx, c.ending(), job))
	}
	return Delayed, c.ended(ctx, q.putOff(ctx, c.ending(), job, tries, delay))
}
