package kvclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

// MaxTxnOps is the server's default; a lower limit is found by trying.
const MaxTxnOps = 128

func (*v3) limits() undo.Limits { return undo.TxnLimits(MaxTxnOps) }

func hasRevision(key string, revision int64) clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(key), "=", revision)
}

// txn returns the revision after a transaction, or 0 if its conditions do not hold.
func (s *v3) txn(ctx context.Context, conditions []clientv3.Cmp, ops ...clientv3.Op) (revision int64, _ error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	r, err := s.client.Txn(ctx).If(conditions...).Then(ops...).Commit()
	if err != nil || !r.Succeeded {
		return 0, err
	}
	return r.Header.Revision, nil
}

// IsTooLarge reports whether a request of v3 or its response was rejected for its bytes or its operations.
func IsTooLarge(err error) bool {
	return errors.Is(err, rpctypes.ErrRequestTooLarge) || errors.Is(err, rpctypes.ErrTooManyOps) ||
		cli.V3Code(err) == codes.ResourceExhausted && strings.Contains(err.Error(), "larger than max")
}

func (s *v3) send(ctx context.Context, changes []undo.Step, guard Guard) (undo.Span, error) {
	if len(changes) == 0 {
		return undo.Span{}, nil
	}
	revision, err := s.sendOnce(ctx, changes, guard, false)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) { // a short lease has ended since its grant
		revision, err = s.sendOnce(ctx, changes, guard, true)
	}
	return undo.Span{First: uint64(revision), Last: uint64(revision)}, s.explain(ctx, changes, err)
}

// explain tells the errors that a smaller batch avoids from those of one key.
func (s *v3) explain(ctx context.Context, changes []undo.Step, err error) error {
	switch {
	case err == nil || errors.Is(err, ErrChanged):
		return err
	case errors.Is(err, rpctypes.ErrLeaseNotFound):
		return fmt.Errorf("a key's lease %w: %w", ErrChanged, err)
	case len(changes) == 1:
		return aboutKey(changes[0].Key(), err)
	case IsTooLarge(err):
		return ErrTooLarge
	case IsDenied(err):
		return cmp.Or(s.checkRoles(ctx, changes), err)
	}
	return err
}

func aboutKey(key string, err error) error { return fmt.Errorf("%.200s: %w", cli.Printable(key), err) }

func (s *v3) sendOnce(ctx context.Context, changes []undo.Step, guard Guard, grantAgain bool) (revision int64, _ error) {
	leases, err := s.grantLeases(ctx, changes, grantAgain)
	if err != nil {
		return 0, err
	}
	conditions, ops := make([]clientv3.Cmp, len(changes)), make([]clientv3.Op, len(changes))
	for i, c := range changes {
		conditions[i], ops[i] = hasRevision(c.Key(), c.ModRevision()), clientv3.OpDelete(c.Key())
		if c.New != nil {
			ops[i] = clientv3.OpPut(c.Key(), c.New.Value, clientv3.WithLease(leases[i]))
		}
	}
	if !guard.isEmpty() {
		return s.sendGuarded(ctx, guard, conditions, ops)
	}
	revision, err = s.txn(ctx, conditions, ops...)
	switch {
	case len(changes) == 1 && changes[0].New != nil && IsTooLarge(err):
		return s.putAlone(ctx, changes[0], leases[0])
	case err != nil || revision != 0:
		return revision, err
	}
	return 0, cmp.Or(s.findChanged(ctx, changes), fmt.Errorf("a key %w", ErrChanged))
}

// findChanged returns ErrChanged for the first key that is not as its change expects.
func (s *v3) findChanged(ctx context.Context, changes []undo.Step) error {
	conditions := make([]clientv3.Cmp, len(changes))
	for i, c := range changes {
		conditions[i] = hasRevision(c.Key(), c.ModRevision())
	}
	if revision, err := s.txn(ctx, conditions); err != nil || revision != 0 {
		return err
	}
	if key := changes[0].Key(); len(changes) == 1 {
		return conflictError{fmt.Errorf("%s %w", cli.Printable(key), ErrChanged), key}
	}
	half := len(changes) / 2
	if err := s.findChanged(ctx, changes[:half]); err != nil {
		return err
	}
	return s.findChanged(ctx, changes[half:])
}

// putAlone writes a value that fits into a put but not into a transaction. A put has no condition, so
// it compares before and after.
func (s *v3) putAlone(ctx context.Context, c undo.Step, lease clientv3.LeaseID) (revision int64, _ error) {
	if err := s.findChanged(ctx, []undo.Step{c}); err != nil {
		return 0, err
	}
	bounded, cancel := s.bounded(ctx)
	defer cancel()
	put, err := s.client.Put(bounded, c.Key(), c.New.Value, clientv3.WithLease(lease))
	if err != nil {
		return 0, err
	}
	before, err := s.get(ctx, c.Key(), clientv3.WithRev(put.Header.Revision-1), clientv3.WithKeysOnly())
	if err == nil && len(before.Kvs) > 0 && before.Kvs[0].ModRevision != c.ModRevision() {
		return 0, fmt.Errorf("the value is too large for a conditional write, and has replaced one of revision %d; 'witanctl v3 history' shows that", before.Kvs[0].ModRevision)
	}
	return put.Header.Revision, nil
}

// The API does not tell its limits, and has no dry run. But a server checks sizes and permissions
// before it looks at a condition, so a transaction whose condition cannot hold finds out about both and
// changes nothing.

// try sends operations with such a condition on key.
func (s *v3) try(ctx context.Context, key string, ops ...clientv3.Op) error {
	_, err := s.txn(ctx, []clientv3.Cmp{hasRevision(key, math.MaxInt64)}, ops...)
	return err
}

func (s *v3) check(ctx context.Context, changes iter.Seq[undo.Step]) error {
	var largest treefile.Node
	for c := range changes {
		if c.New != nil && len(c.New.Key)+len(c.New.Value) > len(largest.Key)+len(largest.Value) {
			largest = *c.New
		}
	}
	if largest.Key != "" {
		// The value is cut by what the transaction adds, since putAlone needs none.
		value := largest.Value[:max(len(largest.Value)-len(largest.Key)-undo.TxnStepBytes, 0)]
		if err := s.try(ctx, largest.Key, clientv3.OpPut(largest.Key, value)); err != nil {
			return aboutKey(largest.Key, err)
		}
	}
	if s.authIsOff(ctx) {
		return nil
	}
	return inBatches(changes, s.limits(), func(batch []undo.Step, _ bool) error { return s.checkRoles(ctx, batch) })
}

// authIsOff is false also if the server does not say.
func (s *v3) authIsOff(ctx context.Context) bool {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	status, err := s.client.AuthStatus(ctx)
	return err == nil && !status.Enabled
}

// checkRoles returns an error that names the first key which the user may not write.
func (s *v3) checkRoles(ctx context.Context, changes []undo.Step) error {
	ops := make([]clientv3.Op, len(changes))
	for i, c := range changes {
		ops[i] = clientv3.OpDelete(c.Key())
	}
	switch err := s.try(ctx, changes[0].Key(), ops...); {
	case err == nil:
		return nil
	case len(changes) == 1:
		return aboutKey(changes[0].Key(), err)
	case !IsDenied(err) && !IsTooLarge(err):
		return err
	}
	half := len(changes) / 2
	if err := s.checkRoles(ctx, changes[:half]); err != nil {
		return err
	}
	return s.checkRoles(ctx, changes[half:])
}
