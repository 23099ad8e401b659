package store

import "github.com/witan-kv/witan/internal/apierror"

// Code is an etcd v2 error code (docs/internals/v2-contract.md §3.1).
type Code int

// The codes with which a command, a read or a watch is rejected.
const (
	CodeKeyNotFound       = Code(apierror.V2KeyNotFound)
	CodeCompareFailed     = Code(apierror.V2CompareFailed)
	CodeNotFile           = Code(apierror.V2NotFile)
	CodeNotDir            = Code(apierror.V2NotDir)
	CodeNodeExist         = Code(apierror.V2NodeExist)
	CodeRootReadOnly      = Code(apierror.V2RootReadOnly)
	CodeDirNotEmpty       = Code(apierror.V2DirNotEmpty)
	CodeIndexNaN          = Code(apierror.V2IndexNaN)
	CodeInvalidField      = Code(apierror.V2InvalidField)
	CodeRaftInternal      = Code(apierror.V2RaftInternal)
	CodeEventIndexCleared = Code(apierror.V2EventIndexCleared)
)

// Error is what the tree rejects. A rejected command is a normal result, not a failure of the store,
// and gives the same Error on every replica.
type Error struct {
	Code  Code
	Cause string
	Index uint64 // the group's frontier when the command was rejected; 0 if it never reached the store

	// InBatch says that operation number Op of a batch was rejected, counted from 0.
	InBatch bool
	Op      int
}

// AtOp marks e as the response to operation i of a batch and returns it.
func (e *Error) AtOp(i int) *Error {
	e.InBatch, e.Op = true, i
	return e
}

// Message returns the text etcd sends for the code, byte for byte.
func (e *Error) Message() string { return apierror.V2Code(e.Code).Message() }

// Error returns the message and the cause.
func (e *Error) Error() string {
	if e.Cause == "" {
		return e.Message()
	}
	return e.Message() + " (" + e.Cause + ")"
}
