package undoapi

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/undo"
)

// maxNamed is how many keys an error names.
const maxNamed = 20

// refusal is a kind of RefusedError, with its codes in both APIs.
type refusal struct {
	status int
	v2     apierror.V2Code
	v3     codes.Code
}

var (
	invalid  = refusal{http.StatusBadRequest, apierror.V2InvalidField, codes.InvalidArgument}
	notFound = refusal{http.StatusNotFound, apierror.V2KeyNotFound, codes.NotFound}
	conflict = refusal{http.StatusConflict, apierror.V2CompareFailed, codes.Aborted}
	gone     = refusal{http.StatusGone, apierror.V2EventIndexCleared, codes.OutOfRange}
	tooLarge = refusal{http.StatusRequestEntityTooLarge, apierror.V2InvalidField, codes.ResourceExhausted}
)

// RefusedError says why a change cannot be undone.
type RefusedError struct {
	kind   refusal
	text   string
	detail *reply.Detail
}

// refuse returns a *RefusedError. The OpenAPI document lists the reasons.
func (r *Run) refuse(kind refusal, reason string, keys []string, format string, args ...any) error {
	return &RefusedError{kind, fmt.Sprintf(format, args...), &reply.Detail{Reason: reason, Keys: r.someOf(keys)}}
}

func (e *RefusedError) Error() string { return e.text }

// V2 returns e as an error of the v2 API.
func (e *RefusedError) V2() *reply.V2Error {
	return &reply.V2Error{Status: e.kind.status, Code: e.kind.v2, Cause: e.text, Detail: e.detail}
}

// V3 returns e as an error of the v3 API.
func (e *RefusedError) V3() *reply.V3Error {
	return &reply.V3Error{Status: e.kind.status, Code: int(e.kind.v3), Text: e.text, Detail: e.detail}
}

// explain turns an error of undo.Find into one that names a cure.
func (r *Run) explain(err error) error {
	if e, ok := errors.AsType[*undo.GoneError](err); ok {
		return r.refuse(gone, "tooOld", nil,
			"no change is known at index %d, and the history is complete only after index %d; restore older values from a backup", e.Index, e.Since)
	}
	if e, ok := errors.AsType[*undo.InsideBatchError](err); ok {
		return r.refuse(invalid, "insideBatch", nil, "%v", e)
	}
	if e, ok := errors.AsType[*undo.TooLargeError](err); ok {
		return r.refuse(tooLarge, "needsRollback", e.Dirs, "%v", e)
	}
	if !errors.Is(err, undo.ErrNoChange) {
		return err
	}
	where := ""
	if r.Root != r.Layout.All() {
		where = " at or below " + r.Root
	}
	return r.refuse(notFound, "noChange", nil,
		"there is no change with index %s%s, or it is too old for the history of its keys; %s lists the changes that can be undone", r.Selection, where, r.changesRoute())
}

func (r *Run) refuseConflicts() error {
	if r.plan.Expired != "" && len(r.batches) == 0 {
		return r.refuse(conflict, "expired", []string{r.plan.Expired}, "nothing was changed, because %s has expired or was deleted since; "+
			"to restore its keys, undo the index of the expiry with withoutTTL=true; %s lists it",
			r.plan.Expired, r.changesRoute())
	}
	keys := r.plan.Conflicts
	names := listKeys(keys)
	if len(r.batches) > 0 {
		return r.refuse(conflict, "interrupted", keys, "another client has changed %s; add skipChanged=true to revert the other keys", names)
	}
	return r.refuse(conflict, "changed", keys, "nothing was changed, because of later changes of %s; add skipChanged=true to revert the other keys", names)
}

// checkWhole refuses a plan that would destroy the only copy of a value, or leave a mix of two states.
func (r *Run) checkWhole() error {
	plan := r.plan
	lossy := plan.Lossy() && !r.partial
	switch {
	case len(plan.Moved) == 0 && !lossy:
		return nil
	case len(r.batches) > 0:
		keys := slices.Concat(plan.Moved, plan.Unknown, plan.Kept)
		return r.refuse(conflict, "interrupted", keys, "after a write of another client, these keys can no longer be reverted: %s", listKeys(keys))
	case len(plan.Moved) > 0:
		return r.refuse(conflict, "moved", plan.Moved, "nothing was changed, because the change has moved values here from outside %s, "+
			"and this undo would delete the only copy: %s. %s", r.Root, listKeys(plan.Moved), r.cureOfMove())
	case len(plan.Unknown) > 0:
		return r.refuse(conflict, "incomplete", slices.Concat(plan.Unknown, plan.Kept), "nothing was changed, because old values were erased or evicted at or below %s; "+
			"restore them from a backup, or add partial=true to revert the other keys", listKeys(plan.Unknown))
	}
	return r.refuse(conflict, "incomplete", plan.Kept, "nothing was changed, because some old values of the change are unknown, and these added keys may be the only copy: %s; "+
		"add deleteAdded=true to delete them anyway, or partial=true to keep them and revert the other keys", listKeys(plan.Kept))
}

func (r *Run) cureOfMove() string {
	whole := r.change.Outside.Whole
	cure := fmt.Sprintf("To move them back, undo the whole change with POST %s/undo?index=%s", r.api(), whole)
	if r.change.Outside.Unreadable {
		cure = fmt.Sprintf("To move them back, ask a user who may read and write all keys of the change to undo index %s", whole)
	}
	return cure + ". To delete them anyway, add deleteAdded=true."
}

func listKeys(keys []string) string {
	names := strings.Join(keys[:min(len(keys), maxNamed)], ", ")
	if len(keys) > maxNamed {
		names += fmt.Sprintf(" and %d more", len(keys)-maxNamed)
	}
	return names
}
