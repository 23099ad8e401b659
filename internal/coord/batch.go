package coord

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Claims are claims on jobs of one queue, which are renewed or finished with one write. If some are
// lost, that write fails, and a second one leaves them out.
type Claims struct {
	queue Queue
	all   []Claim
}

// ClaimsOf is ClaimOf for up to MaxBatch receipts.
func (q Queue) ClaimsOf(receipts []string) (Claims, error) {
	cs := Claims{queue: q}
	if err := checkBatch(len(receipts)); err != nil {
		return cs, err
	}
	for i, receipt := range receipts {
		c, err := q.ClaimOf(receipt)
		if err != nil {
			return cs, err
		}
		if slices.Contains(receipts[:i], receipt) {
			return cs, fmt.Errorf("%.80q is given twice", receipt)
		}
		cs.all = append(cs.all, c)
	}
	return cs, nil
}

// Renew restarts the TTLs, and returns the receipts of the claims that are lost.
func (cs Claims) Renew(ctx context.Context) (lost []string, _ error) {
	return cs.write(ctx, func(c Claim, _ claimKeys) []Op { return []Op{c.refresh()} })
}

// Finish removes the jobs, and returns the receipts of the claims that are lost. Their jobs stay.
func (cs Claims) Finish(ctx context.Context) (lost []string, _ error) {
	return cs.write(ctx, func(c Claim, has claimKeys) []Op { return c.finishing(c.removal(), has.count) })
}

// claimKeys says which keys of a claimed job exist.
type claimKeys struct{ claim, job, count bool }

// write applies the operations of each claim that is held.
func (cs Claims) write(ctx context.Context, opsOf func(Claim, claimKeys) []Op) ([]string, error) {
	q, keys := cs.queue, make([]claimKeys, len(cs.all))
	for i, c := range cs.all {
		keys[i] = claimKeys{true, true, c.Try > 0}
	}
	for unknown := false; ; {
		var ops []Op
		lost := []string{}
		for i, c := range cs.all {
			if has := keys[i]; has.claim && has.job {
				ops = append(ops, opsOf(c, has)...)
			} else if has.job || !unknown { // otherwise a client's attempt without a response has finished it
				lost = append(lost, c.Receipt())
			}
		}
		if len(ops) == 0 && !q.Once.given() {
			return lost, nil
		}
		earlier, err := q.repeatOnce(ctx, &unknown, strings.Join(append([]string{"lost"}, lost...), "/"), ops...)
		if earlier != nil {
			return strings.Split(earlier.note, "/")[1:], nil
		}
		if !q.cause(err).Gone() {
			return lost, err
		}
		if err := cs.read(ctx, keys); err != nil {
			return nil, err
		}
	}
}

func (cs Claims) read(ctx context.Context, keys []claimKeys) error {
	if _, err := cs.queue.Sync(ctx, cs.queue.Dir); err != nil {
		return err
	}
	in := cs.queue.inspector(len(keys))
	for i, c := range cs.all {
		claim, err := in.claims.get(ctx, c.JobID)
		if err != nil {
			return err
		}
		job, count, err := in.counted(ctx, c.JobID)
		if err != nil {
			return err
		}
		keys[i] = claimKeys{claim.Value == c.Value, job.Key != "", count.Key != ""}
	}
	return nil
}
