package undo

import (
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/service"
)

// rowsPerPage is also more than the number of groups, each of which may have a batch that spans the same index.
const rowsPerPage = 1000

// InsideBatchError means that an index names only a part of a batch.
type InsideBatchError struct {
	Index uint64
	Batch Span
}

func (e *InsideBatchError) Error() string {
	return fmt.Sprintf("index %d is inside the batch from %d to %d; to undo that batch, give %[3]d", e.Index, e.Batch.First, e.Batch.Last)
}

// ReadPages implements Source.History with v2's list of changes, of which get returns one page.
func ReadPages(s Selection, get func(changelist.Query) (*changelist.Page, error), visit func(changelist.Row) error) (Coverage, error) {
	p := pager{get: get}
	p.visit = func(row changelist.Row) error {
		p.visited = append(p.visited, Span{row.First, row.Index})
		return visit(row)
	}
	for _, span := range slices.Backward(s) {
		p.visited = nil
		if err := p.readSpan(span); err != nil {
			return Coverage{}, err
		}
		if err := p.checkHoles(span); err != nil {
			return Coverage{}, err
		}
	}
	return p.coverage, nil
}

type pager struct {
	get      func(changelist.Query) (*changelist.Page, error)
	visit    func(changelist.Row) error
	coverage Coverage
	visited  []Span // the changes of the current span, newest first
}

// readSpan visits the changes of a span, newest first.
func (p *pager) readSpan(span Span) error {
	inside, err := p.readOne(span.Last, true)
	if inside != nil {
		p.coverage.Inside = inside
	}
	if err != nil || span.First == span.Last {
		return err
	}
	for before := span.Last; before > span.First+1; {
		page, err := p.get(changelist.Query{Before: before, Limit: int(min(before-span.First, rowsPerPage)), All: true})
		if err != nil {
			return err
		}
		for _, row := range page.Rows {
			switch {
			case row.Index <= span.First:
			case row.Incomplete, slices.ContainsFunc(row.Edits, removesDir): // a list shows less of a deletion than a request for that change alone
				_, err = p.readOne(row.Index, false)
			default:
				err = p.visit(row)
			}
			if err != nil {
				return err
			}
		}
		before = page.Next
	}
	_, err = p.readOne(span.First, false) // a batch in which the span begins has been visited whole
	return err
}

// checkHoles sets Coverage.Unseen if an index of a span that has no known change may have deleted a key in
// /services, which keeps no versions. The oldest such index is the first to leave the event history.
func (p *pager) checkHoles(span Span) error {
	hole := span.First
	for _, events := range slices.Backward(p.visited) {
		if events.First <= hole {
			hole = max(hole, events.Last+1)
		}
	}
	if hole >= span.Last { // readSpan has asked about the last index
		return nil
	}
	page, err := p.get(changelist.Query{Index: hole, Limit: 1})
	if err == nil && page.MayBeBusy(service.Dir) {
		p.coverage.Unseen = true
	}
	return err
}

func removesDir(e changelist.Edit) bool { return isDir(e.Old) && e.New == nil }

// readOne visits the change with an index. If there is none, it returns the batch that spans the index, if any.
func (p *pager) readOne(index uint64, endsSpan bool) (inside *InsideBatchError, _ error) {
	page, err := p.get(changelist.Query{Index: index, Limit: rowsPerPage, Expiring: true})
	if err != nil {
		return nil, err
	}
	p.coverage.Since = max(p.coverage.Since, page.Since)
	if page.SinceTime != 0 {
		p.coverage.SinceTime = time.UnixMilli(page.SinceTime)
	}
	for _, row := range page.Rows {
		if row.Index != index {
			inside = &InsideBatchError{Index: index, Batch: Span{row.First, row.Index}}
			continue
		}
		p.coverage.Busy = append(p.coverage.Busy, page.Busy...)
		return nil, p.visit(row)
	}
	if endsSpan && len(page.Busy) > 0 { // such as the last batch of a large move out of /services
		p.coverage.Unseen = true
	}
	return inside, nil
}
