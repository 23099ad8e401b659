package lasting

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/internal/wire"
	"github.com/witan-kv/witan/store/timeindex"
)

// On disk and in snapshots the log is the journal of package mvcc, which becomes durable atomically with the tree.
// It is a format byte and then records, each of which begins with its kind. A change with the OldIndex of the
// key's last change replaces that one; see Extend.
const (
	kindChange = iota + 1 // path, and the fields of a Change
	kindLost              // path, index; with details the indexes of the worse causes, and the pace
	kindMark              // index, time, age
	kindEnd               // of a flush: the tree's newest event, floor, age
)

// The flags of a change.
const (
	flagRemoves = 1 << iota
	flagContinues
	flagEqual // from here on only with details
	flagForgotten
	flagExpires
)

// Off is the journal of a store that has stopped keeping versions. A journal cannot be empty.
const Off = string(rune(formats.LastingVersions))

// The journal is rewritten when it has twice the size of the log, and slack. Each flush counts with an overhead.
const (
	journalSlack  = 256 << 10
	flushOverhead = 64
)

// journal is how the log differs from its stored form.
type journal struct {
	rewrite bool // the next flush writes all, so that nothing need be collected
	pending []byte
	dirty   []*node

	// What is stored.
	bytes, marks int
	newest       uint64
	age          time.Duration
}

func (j *journal) startOver() { *j = journal{rewrite: true} }

// UseDetails makes the journal take the format that has all fields, for good. See Infer for the other.
func (l *Log) UseDetails() {
	if !l.details {
		l.details = true
		l.journal.startOver()
	}
}

// HasDetails reports whether the journal has the format with all fields.
func (l *Log) HasDetails() bool { return l.details }

// touch makes the next flush write the state of n.
func (l *Log) touch(n *node) {
	if !n.dirty && !l.journal.rewrite {
		n.dirty, l.journal.dirty = true, append(l.journal.dirty, n)
	}
}

// record makes the next flush write a change.
func (l *Log) record(path string, c *Change) {
	if l.journal.rewrite {
		return
	}
	b := l.journal.pending
	if needed := len(path) + c.bytes(); cap(b)-len(b) < needed {
		b = slices.Grow(b, len(b)+needed) // append would grow by quarters, and copy all five times
	}
	l.journal.pending = l.appendChange(b, path, c)
}

// recordExtension records the last change of n again if Extend has moved it. 0.6.0 reads that as a further change
// of the same version, which is right too, but needs the version.
func (l *Log) recordExtension(n *node) {
	if n.extended && !l.journal.rewrite {
		c := *n.last()
		if l.details {
			c.Old = ""
		}
		l.record(n.path, &c)
	}
	n.extended = false
}

// Unsaved reports whether the log needs a flush even if the tree does not. An idle store saves its age hourly,
// as long as anything can expire.
func (l *Log) Unsaved() bool {
	j := &l.journal
	return j.rewrite || j.marks < len(l.marks) || len(l.nodes) > 1 && l.age-j.age >= time.Hour
}

// Flush returns what must be appended to the journal, or replace it. newest is the index of the tree's last event.
func (l *Log) Flush(newest uint64) (b []byte, replace bool) {
	l.allowance = min(l.allowance+flushAllowance, maxAllowance)
	j := &l.journal
	if newest == j.newest && !l.Unsaved() {
		return nil, false
	}
	if replace = j.rewrite || j.bytes > 2*l.size+32*len(l.marks)+journalSlack; replace {
		j.startOver()
		j.pending = append(make([]byte, 0, l.size-len(l.nodes)*nodeBytes), formats.LastingVersions)
		if l.details {
			j.pending[0] = formats.LastingDetails
		}
		l.nodes[""].walk(func(n *node) {
			j.dirty = append(j.dirty, n)
			for i := range n.changes {
				j.pending = l.appendChange(j.pending, n.path, &n.changes[i])
			}
		})
	}
	for _, n := range j.dirty {
		l.recordExtension(n)
		j.pending, n.dirty = appendNumbers(wire.AppendText(append(j.pending, kindLost), n.path), n.lost.any()), false
		if l.details {
			j.pending = append(appendNumbers(j.pending, n.lost[changelist.Unkept:]...), byte(n.pace))
		}
	}
	b = j.pending
	for _, m := range l.marks[j.marks:] {
		b = appendNumbers(append(b, kindMark), m.Index, uint64(m.Time), uint64(m.age))
	}
	b = appendNumbers(append(b, kindEnd), newest, l.floor, uint64(l.age))
	*j = journal{bytes: j.bytes + len(b) + flushOverhead, marks: len(l.marks), newest: newest, age: l.age}
	return b, replace
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func (l *Log) appendChange(b []byte, path string, c *Change) []byte {
	var flags byte
	if c.Removes {
		flags |= flagRemoves
	}
	if c.Continues {
		flags |= flagContinues
	}
	if c.Equal && l.details {
		flags |= flagEqual
	}
	if c.Expires && l.details {
		flags |= flagExpires
	}
	if c.Forgotten {
		flags |= flagForgotten
	}
	b = append(wire.AppendText(append(b, kindChange), path), flags, c.Action)
	b = appendNumbers(b, c.Index, c.OldIndex, uint64(c.Time), uint64(c.Above))
	if b = wire.AppendText(wire.AppendText(b, c.Old), c.User); l.details {
		b = appendNumbers(b, uint64(c.Lead), uint64(c.Trail))
	}
	return b
}

// Load returns the log in a journal. It is nil if there is none, or if the tree, whose last event is newest,
// has been changed by a program that does not keep the journal.
func Load(stored string, newest uint64, limit int) (*Log, error) {
	if stored == "" || stored == Off {
		return nil, nil
	}
	l, in := New(0, limit), wire.NewReader(stored)
	format := in.Byte()
	if l.details = format == formats.LastingDetails; !l.details && format != formats.LastingVersions {
		return nil, fmt.Errorf("lasting versions: format %d is unknown", format)
	}
	var kind byte
	for in.Rest() != "" {
		kind = in.Byte()
		l.readRecord(kind, &in)
	}
	if in.Err() != nil || kind != kindEnd {
		return nil, fmt.Errorf("lasting versions: %w", wire.ErrMalformed)
	}
	if l.journal.newest != newest {
		return nil, nil
	}
	l.evicted = 0
	l.settled, l.journal = l.floor, journal{bytes: len(stored), marks: len(l.marks), newest: newest, age: l.age}
	return l, nil
}

func (l *Log) readRecord(kind byte, in *wire.Reader) {
	var path string
	if kind == kindChange || kind == kindLost {
		if path = in.Text(); len(path) > wire.MaxPathBytes || !wire.CanonicalPath(path) {
			in.Fail()
			return
		}
	}
	switch kind {
	case kindChange:
		l.readChange(l.node(path), in)
	case kindLost:
		n, index := l.node(path), in.Uvarint()
		if n.lost = (losses{index, index, index}); l.details {
			n.lost, n.pace = losses{index, in.Uvarint(), in.Uvarint()}, pace(in.Byte())
		}
	case kindMark:
		l.marks = append(l.marks, mark{timeindex.Stamp{Index: in.Uvarint(), Time: int64(in.Uvarint())}, time.Duration(in.Uvarint())})
	case kindEnd:
		l.journal.newest, l.floor, l.age = in.Uvarint(), in.Uvarint(), time.Duration(in.Uvarint())
	default:
		in.Fail()
	}
}

func (l *Log) readChange(n *node, in *wire.Reader) {
	flags := in.Byte()
	c := Change{
		Action: in.Byte(), Index: in.Uvarint(), OldIndex: in.Uvarint(), Time: int64(in.Uvarint()), Above: uint16(in.Uvarint()),
		Old: strings.Clone(in.Text()), User: strings.Clone(in.Text()),
		Removes: flags&flagRemoves != 0, Continues: flags&flagContinues != 0,
		Expires: flags&flagExpires != 0, Equal: flags&flagEqual != 0, Forgotten: flags&flagForgotten != 0,
	}
	if l.details {
		c.Lead, c.Trail = uint16(in.Uvarint()), uint16(in.Uvarint())
	}
	switch {
	case int(c.Above) >= len(n.path) || c.OldIndex >= c.Index:
		in.Fail()
	case c.OldIndex != 0 && len(n.changes) > 0 && n.last().OldIndex == c.OldIndex:
		c.Equal = true
		l.replaceLast(n, &c)
	default:
		l.add(n, &c)
	}
}
