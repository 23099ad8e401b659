package replicated

import "github.com/witan-kv/witan/store/internal/mvcc"

// Head is what the head of every state machine embeds.
type Head struct {
	mvcc.Bounds // log position, frontier, and extent of the history

	Hash    uint64 // running hash of all versions and positions so far
	Lineage string // name of the backup or copy that the state started from, or ""
}

func (h Head) base() Head { return h }

// AnyHead is the head of some state machine: a small comparable struct that embeds [Head].
type AnyHead interface {
	mvcc.Head
	base() Head
}

// Checkpoint is all the state of a store beside its versions and events. It is written with every
// flush and is part of every snapshot.
type Checkpoint[H AnyHead] struct {
	Group, Groups int
	Head          H
	Trimmed       uint64 // see mvcc.Checkpoint
	Sessions      Sessions
}

// Machine is what a [Store] must know about the state machine in it. H is the machine's head. No
// function here is called for a command.
type Machine[H AnyHead] struct {
	// Head returns the Head that h embeds, so that it can be changed.
	Head func(h *H) *Head

	// Encode and Decode convert a checkpoint to its record and back. The record must hold every field
	// but Bounds.Start. Decode must reject the records of other machines: nothing else keeps their
	// databases and snapshots out.
	Encode func(*Checkpoint[H]) []byte
	Decode func(record string) (Checkpoint[H], error)

	// Journal, if not nil, is mvcc.Config.Journal. Resume reads the journal back.
	Journal func() mvcc.JournalWrite

	// Created and NewLineage, if not nil, adjust the head of a new store, and the head with which
	// StartLineage begins.
	Created, NewLineage func(h *H)

	// Resume, if not nil, is called when Open or Restore has put a database in use, before any command
	// is applied to it.
	Resume func() error

	// HistoryCut, if not nil, adjusts a head from which Reclaim has dropped events.
	HistoryCut func(h *H)

	// Sweeping, if not nil, returns a comparable value that changes whenever the machine deletes keys
	// without moving the frontier. Reclaim then looks for garbage again.
	Sweeping func(h *H) any
}

// decode is Machine.Decode, and restores what is not stored.
func (m *Machine[H]) decode(record string) (Checkpoint[H], error) {
	c, err := m.Decode(record)
	if h := m.Head(&c.Head); h.Truncated && h.Events == 0 {
		h.Start = h.Oldest // see Store.dropHistory
	}
	return c, err
}
