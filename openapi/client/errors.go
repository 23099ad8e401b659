package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// Code is an error code of the v2 API. An [*Error] matches its code:
//
//	if errors.Is(err, client.ErrKeyNotFound) { … }
type Code int //nolint:errname // a code first, an error only for errors.Is

// The error codes that callers act on.
const (
	ErrKeyNotFound    Code = 100
	ErrCompareFailed  Code = 101
	ErrNotFile        Code = 102
	ErrNotDir         Code = 104
	ErrKeyExists      Code = 105
	ErrRootReadOnly   Code = 107
	ErrDirNotEmpty    Code = 108
	ErrUnauthorized   Code = 110
	ErrInvalidTTL     Code = 202
	ErrInvalidIndex   Code = 203
	ErrInvalidField   Code = 209
	ErrInvalidForm    Code = 210
	ErrRaftInternal   Code = 300
	ErrHistoryCleared Code = 401
)

func (c Code) Error() string { return fmt.Sprintf("error code %d", int(c)) }

// ErrOutcomeUnknown matches the error of a write that may have happened, or
// may still happen. After any other error a write has had no effect.
var ErrOutcomeUnknown = errors.New("the write may or may not have happened")

// errIncomplete marks a response whose connection broke.
var errIncomplete = errors.New("incomplete answer")

var errNoNode = errors.New("the answer has no node: the endpoint does not serve the v2 API")

// maxErrorBytes is more than the longest error: a failed comparison shows two values.
const maxErrorBytes = 32 << 20

// Error is an error that a server has responded with.
type Error struct {
	Status  int    `json:"-"`         // the HTTP status
	Code    Code   `json:"errorCode"` // 0 outside the key space, as for members
	Message string `json:"message"`
	Cause   string `json:"cause,omitempty"`
	Index   uint64 `json:"index"`        // the index at which the request failed
	Op      *int   `json:"op,omitempty"` // the position of the operation that failed a batch

	// Reason says why an undo was refused, such as "changed", and Keys has the keys concerned.
	Reason string    `json:"reason,omitempty"`
	Keys   *[]string `json:"keys,omitempty"` // a pointer, so that an Error stays comparable

	outcomeUnknown, needsWitan bool
}

// Error has the form that etcd's clients print: "100: Key not found (/a) [7]".
func (e *Error) Error() string {
	if e.Code == 0 {
		return e.Message
	}
	return fmt.Sprintf("%d: %s (%s) [%d]", int(e.Code), e.Message, e.Cause, e.Index)
}

// StatusCode returns e.Status, for code that does not import this package.
func (e *Error) StatusCode() int { return e.Status }

// Is matches the error's [Code], and [ErrOutcomeUnknown] or [ErrNeedsWitan] where that applies.
func (e *Error) Is(target error) bool {
	return target == e.Code || target == ErrOutcomeUnknown && e.outcomeUnknown || target == ErrNeedsWitan && e.needsWitan
}

// UnavailableError says that no endpoint has responded. A write has had no effect.
type UnavailableError struct {
	Errors []error // one for each endpoint
}

func (e *UnavailableError) Error() string {
	reasons := make([]string, len(e.Errors))
	for i, err := range e.Errors {
		reasons[i] = err.Error()
	}
	return "no endpoint is available: " + strings.Join(reasons, "; ")
}

// Unwrap returns the errors of the endpoints.
func (e *UnavailableError) Unwrap() []error { return e.Errors }

// IsTemporary reports whether err comes from a failure of the network or the
// cluster, so that the same request may succeed later. Before you repeat a
// write, also check for [ErrOutcomeUnknown].
func IsTemporary(err error) bool {
	if e, ok := errors.AsType[*Error](err); ok {
		return isServerFailure(e.Status)
	}
	_, unavailable := errors.AsType[*UnavailableError](err)
	return unavailable || errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, errIncomplete)
}

// CheckResponse returns nil if the status of a response is 2xx. Otherwise it
// reads and closes the body and returns an [*Error].
func CheckResponse(resp *http.Response) error {
	if resp.StatusCode < http.StatusMultipleChoices {
		return nil
	}
	defer resp.Body.Close()
	e := &Error{Status: resp.StatusCode}
	e.outcomeUnknown = isWrite(resp.Request) && isServerFailure(resp.StatusCode) && !isDeclined(resp)
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxErrorBytes))
	if err != nil && !e.outcomeUnknown {
		return fmt.Errorf("%w with status %s: %w", errIncomplete, resp.Status, err)
	}
	if json.Unmarshal(body, e) != nil || e.Message == "" {
		text := strings.Join(strings.Fields(string(body)), " ")
		e.Message = strings.TrimSuffix(fmt.Sprintf("%s: %.200s", resp.Status, text), ": ")
		if route := missingRoute(resp); route != "" {
			e.Message, e.needsWitan = route+" "+ErrNeedsWitan.Error(), true
		}
	}
	return e
}

// IsMissing reports whether err means that a key does not exist. That includes the case where one
// of its parents is not a directory.
func IsMissing(err error) bool { return errors.Is(err, ErrKeyNotFound) || errors.Is(err, ErrNotDir) }
