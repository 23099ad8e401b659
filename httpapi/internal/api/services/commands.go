package services

import (
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// This file builds the store's commands. Each has the condition that its key is still as it was read, so a writer
// reads, plans and writes again until isConflict is false.

// exactTries is how often a change that keeps a TTL gives way to a renewal. A renewal between its read and its write
// makes the TTL that it has read too short. But if that happens every time, the TTL is always nearly
// whole, and a drain must not wait for ever.
const exactTries = 3

// unchanged returns the check that a key still has the node n, or still none.
func unchanged(key store.Key, n *store.Node) store.Command {
	if n == nil {
		return store.Command{Op: store.OpCheck, Key: key, Absent: true}
	}
	return store.Command{Op: store.OpCheck, Key: key, PrevIndex: n.ModifiedIndex}
}

// replace returns the write of a value without a TTL in place of old, which may be nil.
func replace(key store.Key, value string, old *store.Node) store.Command {
	if old == nil {
		return store.Command{Op: store.OpCreate, Key: key, Value: value}
	}
	return store.Command{Op: store.OpCompareAndSwap, Key: key, Value: value, PrevIndex: old.ModifiedIndex}
}

// rewrite is replace with the TTL that old has left.
func rewrite(old *store.Node, value string) store.Command {
	cmd := replace(old.Key, value, old)
	cmd.HasTTL, cmd.TTL = old.HasTTL, ttlOf(old)
	return cmd
}

func remove(n *store.Node) store.Command {
	return store.Command{Op: store.OpCompareAndDelete, Key: n.Key, PrevIndex: n.ModifiedIndex}
}

// despiteRenewals returns cmd with a condition that a renewal of old does not break, if the store can compare its value.
func despiteRenewals(cmd store.Command, old *store.Node) store.Command {
	if old.Value != "" && len(old.Value) <= service.MaxValueBytes {
		cmd.PrevValue, cmd.PrevIndex = old.Value, 0
	}
	return cmd
}

// command returns the one command that applies all ops or none.
func (s *Server) command(ops ...store.Command) store.Command {
	now := s.config.Now()
	for i := range ops {
		if ops[i].HasTTL {
			ops[i].Expiration = now.Add(time.Duration(ops[i].TTL) * time.Second).UnixNano()
		}
	}
	cmd := ops[0]
	if len(ops) > 1 {
		cmd = store.Command{Op: store.OpBatch, Batch: ops}
	}
	cmd.Time = now.UnixMilli()
	return cmd
}

// isConflict reports whether a write has failed because another came between it and its read.
func isConflict(err error) bool {
	return hasCode(err, store.CodeCompareFailed, store.CodeKeyNotFound, store.CodeNodeExist)
}

// isTransient reports whether err is a failure of the member or its cluster, and not the store's answer to a command.
func isTransient(err error) bool {
	_, rejected := errors.AsType[*store.Error](err)
	return err != nil && !rejected
}

func hasCode(err error, codes ...store.Code) bool {
	e, ok := errors.AsType[*store.Error](err)
	return ok && slices.Contains(codes, e.Code)
}
