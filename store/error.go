package store

import "github.com/witan-kv/witan/internal/v2code"

// Code is an etcd v2 error code (docs/internals/v2-contract.md §3.1).
type Code int

// The codes with which a command, a read or a watch is refused.
const (
	CodeKeyNotFound       = Code(v2code.KeyNotFound)
	CodeCompareFailed     = Code(v2code.CompareFailed)
	CodeNotFile           = Code(v2code.NotFile)
	CodeNotDir            = Code(v2code.NotDir)
	CodeNodeExist         = Code(v2code.NodeExist)
	CodeRootReadOnly      = Code(v2code.RootReadOnly)
	CodeDirNotEmpty       = Code(v2code.DirNotEmpty)
	CodeIndexNaN          = Code(v2code.IndexNaN)
	CodeInvalidField      = Code(v2code.InvalidField)
	CodeRaftInternal      = Code(v2code.RaftInternal)
	CodeEventIndexCleared = Code(v2code.EventIndexCleared)
)

// Codes that the store never gives. They remain for programs that were written against a release.
const (
	CodeUnauthorized      = Code(v2code.Unauthorized)
	CodePrevValueRequired = Code(v2code.PrevValueRequired)
	CodeTTLNaN            = Code(v2code.TTLNaN)
	CodeInvalidForm       = Code(v2code.InvalidForm)
	CodeRefreshValue      = Code(v2code.RefreshValue)
	CodeRefreshTTLNeeded  = Code(v2code.RefreshTTLNeeded)
	CodeWatcherCleared    = Code(v2code.WatcherCleared)
)

// Error is what the tree refuses. A refused command is a normal result, not a failure of the store,
// and gives the same Error on every replica.
type Error struct {
	Code  Code
	Cause string
	Index uint64 // the group's frontier when the command was refused; 0 if it never reached the store

	// InBatch says that operation number Op of a batch was refused, counted from 0.
	InBatch bool
	Op      int
}

// AtOp marks e as the answer to operation i of a batch and returns it.
func (e *Error) AtOp(i int) *Error {
	e.InBatch, e.Op = true, i
	return e
}

// Message returns the text etcd sends for the code, byte for byte.
func (e *Error) Message() string { return v2code.Code(e.Code).Message() }

// Error returns the message and the cause.
func (e *Error) Error() string {
	if e.Cause == "" {
		return e.Message()
	}
	return e.Message() + " (" + e.Cause + ")"
}
