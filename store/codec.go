package store

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/internal/wire"
)

// The first byte of an encoded Command is its format. It selects both the encoding and the rules of
// Apply: a change of those rules needs a new format, and older commands (Command.Old) keep their
// rules. So replicas agree, whichever release has applied an entry.
//
// A new operation or flag needs no new format, because no old command has it. Like a new format, it
// needs a new cluster version (docs/internals/formats.md).
const (
	commandFormatOld = formats.CommandAnyDepth // no limit on the depth of a key
	commandFormat    = formats.CommandLimitedDepth
)

// maxStoredValue is the longest value that the database accepts. Members enforce a lower limit.
const maxStoredValue = 12 << 20

// The flags of an encoded command: its boolean fields, and which other fields follow. They are part
// of the log format.
const (
	flagDir = 1 << iota
	flagRecursive
	flagRefresh
	flagTTL
	flagValue
	flagPrevValue
	flagPrevIndex
	flagFloor
	flagOrigin
	flagTime
	flagUser
	flagPrevEmpty
	flagAbsent
	flagAfter
	flagsEnd
)

// Encode returns the command as a log entry.
func (c *Command) Encode() []byte {
	return c.AppendTo(make([]byte, 0, 48+len(c.Key.path)+len(c.Value)+len(c.PrevValue)))
}

// AppendTo appends the command as a log entry to b.
func (c *Command) AppendTo(b []byte) []byte {
	flags := c.flags()
	format := byte(commandFormat)
	if c.Old {
		format = commandFormatOld
	}
	b = append(b, format, byte(c.Op))
	b = binary.AppendUvarint(b, flags)
	b = wire.AppendText(b, c.Key.path)
	if flags&flagValue != 0 {
		b = wire.AppendText(b, c.Value)
	}
	if flags&flagPrevValue != 0 {
		b = wire.AppendText(b, c.PrevValue)
	}
	if flags&flagPrevIndex != 0 {
		b = binary.AppendUvarint(b, c.PrevIndex)
	}
	if flags&flagTTL != 0 {
		b = binary.AppendUvarint(b, uint64(c.TTL))
		b = binary.AppendVarint(b, c.Expiration)
	}
	if flags&flagFloor != 0 {
		b = binary.AppendUvarint(b, c.Floor)
	}
	if flags&flagOrigin != 0 {
		b = binary.AppendUvarint(b, c.Origin)
		b = binary.AppendUvarint(b, c.Boot)
		b = binary.AppendUvarint(b, c.Seq)
		b = binary.AppendUvarint(b, c.Settled)
	}
	if c.Op == OpAdvance {
		b = binary.AppendVarint(b, c.Clock)
		b = binary.AppendVarint(b, c.Step)
	}
	if c.Op == OpCheckDir {
		b = binary.AppendUvarint(b, c.Keys)
	}
	if flags&flagAfter != 0 {
		b = binary.AppendUvarint(b, c.After)
	}
	if flags&flagTime != 0 {
		b = binary.AppendVarint(b, c.Time)
	}
	if flags&flagUser != 0 {
		b = wire.AppendText(b, c.User)
	}
	if c.Op == OpBatch {
		b = c.appendBatch(b)
	}
	return b
}

// appendBatch appends the number of operations, and each as a command with its length in front.
func (c *Command) appendBatch(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(c.Batch)))
	var op []byte
	for i := range c.Batch {
		op = c.Batch[i].AppendTo(op[:0])
		b = append(binary.AppendUvarint(b, uint64(len(op))), op...)
	}
	return b
}

func (c *Command) flags() uint64 {
	var flags uint64
	set := func(flag uint64, on bool) {
		if on {
			flags |= flag
		}
	}
	set(flagDir, c.Dir)
	set(flagRecursive, c.Recursive)
	set(flagRefresh, c.Refresh)
	set(flagTTL, c.HasTTL)
	set(flagValue, c.Value != "")
	set(flagPrevValue, c.PrevValue != "")
	set(flagPrevIndex, c.PrevIndex != 0)
	set(flagFloor, c.Floor != 0)
	set(flagOrigin, c.Origin != 0)
	set(flagTime, c.Time != 0)
	set(flagUser, c.User != "")
	set(flagPrevEmpty, c.PrevEmpty)
	set(flagAbsent, c.Absent)
	set(flagAfter, c.After != 0)
	return flags
}

// Decode is the inverse of AppendTo. It returns an error for an unknown format or operation, a key
// that is not canonical, a number out of range, and missing or surplus bytes. The command does not
// refer to b.
//
// Encoding and decoding the result gives the same command, but not always the same bytes: Decode
// also accepts overlong varints, and flags for empty fields.
func Decode(b []byte) (Command, error) { return DecodeString(string(b)) }

// DecodeString is Decode without a copy: the command, and the events that it causes, refer to s.
func DecodeString(s string) (Command, error) {
	c, err := decodeCommand(s, false)
	if err != nil {
		return Command{}, fmt.Errorf("store: decode command: %w", err)
	}
	return c, nil
}

// decodeCommand reads a command of the log, or an operation of a batch.
func decodeCommand(s string, inBatch bool) (Command, error) {
	in := wire.NewReader(s)
	format := in.Byte()
	if in.Err() == nil && format != commandFormat && format != commandFormatOld {
		return Command{}, fmt.Errorf("format %d is unknown", format)
	}
	c := Command{Old: format == commandFormatOld, Op: Op(in.Byte())}
	if in.Err() == nil && !c.allowed(inBatch) {
		return Command{}, fmt.Errorf("operation %d is unknown", c.Op)
	}
	flags := in.Uvarint()
	c.readFields(&in, flags)
	if c.Op == OpBatch {
		if err := c.readBatch(&in); err != nil {
			return Command{}, err
		}
	}
	if err := in.End(); err != nil {
		return Command{}, err
	}
	return c, c.check(flags)
}

// allowed reports whether the operation exists in the command's format and position.
func (c *Command) allowed(inBatch bool) bool {
	switch c.Op {
	case OpAdvance, OpTick:
		return !inBatch
	case OpBatch, OpRenumber, OpForget:
		return !inBatch && !c.Old
	case OpCheck:
		return inBatch
	case OpCheckDir:
		return inBatch && !c.Old
	default:
		return c.Op >= OpSet && c.Op <= OpCompareAndDelete
	}
}

// readBatch reads the operations of a batch. Each gets its own copy of its bytes,
// so that an event that is kept does not keep the whole batch in memory.
func (c *Command) readBatch(in *wire.Reader) error {
	n := in.Uvarint()
	if n == 0 || n > MaxBatchOps+1 {
		return fmt.Errorf("a batch of %d operations", n)
	}
	c.Batch = make([]Command, n)
	for i := range c.Batch {
		var err error
		if c.Batch[i], err = decodeCommand(strings.Clone(in.Text()), true); err != nil {
			return fmt.Errorf("operation %d of a batch: %w", i, err)
		}
	}
	if !FitsBatch(c.Batch) {
		return fmt.Errorf("a batch of %d operations", n)
	}
	return nil
}

// readFields reads the key and the fields that the flags announce.
func (c *Command) readFields(in *wire.Reader, flags uint64) {
	c.Key.path = in.Text()
	if flags&flagValue != 0 {
		c.Value = in.Text()
	}
	if flags&flagPrevValue != 0 {
		c.PrevValue = in.Text()
	}
	if flags&flagPrevIndex != 0 {
		c.PrevIndex = in.Uvarint()
	}
	if flags&flagTTL != 0 {
		c.TTL = int64(in.Uvarint())
		c.Expiration = in.Varint()
	}
	if flags&flagFloor != 0 {
		c.Floor = in.Uvarint()
	}
	if flags&flagOrigin != 0 {
		c.Origin, c.Boot, c.Seq, c.Settled = in.Uvarint(), in.Uvarint(), in.Uvarint(), in.Uvarint()
		if c.Origin == 0 { // not deduplicated, so the other fields are unused
			c.Boot, c.Seq, c.Settled = 0, 0, 0
		}
	}
	if c.Op == OpAdvance {
		c.Clock, c.Step = in.Varint(), in.Varint()
	}
	if c.Op == OpCheckDir {
		c.Keys = in.Uvarint()
	}
	if flags&flagAfter != 0 {
		c.After = in.Uvarint()
	}
	if flags&flagTime != 0 {
		c.Time = in.Varint()
	}
	if flags&flagUser != 0 {
		c.User = in.Text()
	}
	c.Dir, c.Recursive = flags&flagDir != 0, flags&flagRecursive != 0
	c.Refresh, c.HasTTL = flags&flagRefresh != 0, flags&flagTTL != 0
	c.PrevEmpty, c.Absent = flags&flagPrevEmpty != 0, flags&flagAbsent != 0
}

// check validates the fields of a decoded command.
func (c *Command) check(flags uint64) error {
	switch {
	case flags >= flagsEnd || c.Old && flags >= flagTime:
		return fmt.Errorf("flags %#x are unknown", flags)
	case !wire.CanonicalPath(c.Key.path):
		return fmt.Errorf("key %q is not canonical", c.Key.path)
	case len(c.Value) > maxStoredValue:
		return fmt.Errorf("a value of %d bytes is too long", len(c.Value))
	case c.TTL < 0 || c.TTL > MaxTTL:
		return fmt.Errorf("TTL %d is out of range", c.TTL)
	case c.Clock < 0 || c.Step < 0:
		return fmt.Errorf("clock %d + %d is out of range", c.Clock, c.Step)
	}
	return nil
}
