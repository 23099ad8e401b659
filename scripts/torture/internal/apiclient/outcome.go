package apiclient

import (
	"errors"
	"slices"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// harmless returns the error codes that prove that a write had no effect (docs/internals/v2-contract.md §3.1): the store
// rejected it, or the request was malformed.
func harmless() []int {
	return []int{100, 101, 102, 103, 104, 105, 106, 107, 108, 201, 202, 203, 209, 210, 211, 212, 401}
}

// CodeRaftInternal is the error code of everything that is not the client's mistake.
const CodeRaftInternal = 300

// Outcome returns what a client may conclude from an answer or an error. A write is certainly
// without effect only if it was never sent, or the member or its store declined it; other 5xx,
// time-outs and resets prove nothing.
func Outcome(a Answer, err error) history.Outcome {
	switch {
	case errors.Is(err, ErrNotSent):
		return history.Fail
	case err != nil:
		return history.Unknown
	case a.Code == 0 && (a.Status == 200 || a.Status == 201) && (a.Node != nil || a.Action == "batch"):
		return history.OK
	case a.Declined:
		return history.Fail
	case a.Status < 500 && slices.Contains(harmless(), a.Code):
		return history.Fail
	}
	return history.Unknown
}

// ReadOutcome is like Outcome for reads. A missing key counts as success.
func ReadOutcome(a Answer, err error) history.Outcome {
	if err == nil && a.Code == 100 {
		return history.OK
	}
	return Outcome(a, err)
}
