package v3api

import (
	"testing"

	"github.com/witan-kv/witan/store/v3kv"
)

type reservedTurn struct{ held bool }

func (r *reservedTurn) ReserveTurn() error { r.held = true; return nil }
func (r *reservedTurn) ReleaseTurn()       { r.held = false }

type emptyRevision struct{ v3kv.Reader }

func (emptyRevision) Measure(func(int)) error { return nil }
func (emptyRevision) Close()                  {}

// The first part of the response would release the turn too, but only after all events have been measured on disk.
func TestTurnEndsBeforeALargeRevisionIsOpened(t *testing.T) {
	turn := &reservedTurn{held: true}
	s := &watchStream{services: &Services{}, call: &openCall{ctx: t.Context(), paced: turn}}
	var openedWithoutTurn bool
	large := &v3kv.RevisionError{Open: func(v3kv.Filter) (v3kv.Reader, error) {
		openedWithoutTurn = !turn.held
		return emptyRevision{}, nil
	}}
	if err := s.sendLarge(&watch{}, large, 1); err != nil || !openedWithoutTurn {
		t.Errorf("the revision was opened without the turn: %v; error: %v", openedWithoutTurn, err)
	}
}
