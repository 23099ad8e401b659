package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

const frontier = 300

func put(key string, index uint64, value string) mvcc.Mutation {
	return mvcc.Mutation{Key: key, Version: mvcc.Version{Index: index, Value: value}}
}

func tombstone(key string, index uint64) mvcc.Mutation {
	return mvcc.Mutation{Key: key, Version: mvcc.Version{Index: index, Tombstone: true}}
}

func event(index uint64) mvcc.Mutation { return put(mvcc.HistoryKey(index), index, "e") }

func write(dst io.Writer, checkpoint string, records ...mvcc.Mutation) error {
	w, err := NewWriter(dst, []byte(checkpoint))
	for _, m := range records {
		err = errors.Join(err, w.Add(m))
	}
	return errors.Join(err, w.Finish())
}

func encode(checkpoint string, records ...mvcc.Mutation) string {
	var b strings.Builder
	if err := write(&b, checkpoint, records...); err != nil {
		panic(err)
	}
	return b.String()
}

// read returns a nil error if the snapshot is whole.
func read(src io.Reader) (checkpoint string, records []mvcc.Mutation, err error) {
	r, checkpoint, err := NewReader(src)
	for err == nil {
		var m mvcc.Mutation
		if m, err = r.Next(frontier); err == nil {
			records = append(records, m)
		} else if errors.Is(err, io.EOF) {
			return checkpoint, records, nil
		}
	}
	return "", nil, err
}

func wantInvalid(t *testing.T, what, stream string) {
	t.Helper()
	if _, _, err := read(strings.NewReader(stream)); !errors.Is(err, ErrInvalid) {
		t.Errorf("%s: %v", what, err)
	}
}

// sealed appends the checksum, so that only the content can be at fault.
func sealed(content string) string {
	return string(binary.LittleEndian.AppendUint32([]byte(content), wire.Checksum([]byte(content))))
}

var sample = []mvcc.Mutation{event(7), tombstone("n/a", frontier), put("n/a", 7, "one"), put("tx", 7, "")}

// sampleBody is sample between its header and its count.
const sampleBody = "\x02cp" +
	"\x01\x09h\x00\x00\x00\x00\x00\x00\x00\x07\x07\x01e" + "\x02\x03n/a\xac\x02" + "\x01\x03n/a\x07\x03one" + "\x01\x02tx\x07\x00" + "\x00"

// Members of different releases exchange these bytes.
func TestFormat(t *testing.T) {
	if got, want := encode("cp", sample...), sealed("WITN\x02"+sampleBody+"\x04"); got != want {
		t.Errorf("\n got %q\nwant %q", got, want)
	}
	for _, header := range []string{"WITN\x01", "WITN\x02"} {
		stream := sealed(header + sampleBody + "\x04")
		if checkpoint, records, err := read(strings.NewReader(stream)); err != nil || checkpoint != "cp" || !slices.Equal(records, sample) {
			t.Errorf("%q: %q, %v, %v", header, checkpoint, records, err)
		}
		if !ContainsMagic([]byte("the header of a file" + stream)) {
			t.Errorf("%q is not found", header)
		}
	}
}

func TestRoundTrip(t *testing.T) {
	text := rapid.Custom(func(t *rapid.T) string {
		return strings.Repeat(string(rapid.SliceOfN(rapid.Byte(), 0, 3).Draw(t, "bytes")), rapid.SampledFrom([]int{1, 100}).Draw(t, "times"))
	})
	record := rapid.Custom(func(t *rapid.T) mvcc.Mutation {
		key := rapid.SampledFrom([]string{"n/", "t/"}).Draw(t, "space") + text.Draw(t, "key")
		index := rapid.Uint64Range(0, frontier).Draw(t, "index")
		if rapid.Bool().Draw(t, "deleted") {
			return tombstone(key, index)
		}
		return put(key, index, text.Draw(t, "value"))
	})
	rapid.Check(t, func(t *rapid.T) {
		checkpoint, records := text.Draw(t, "checkpoint"), rapid.SliceOf(record).Draw(t, "records")
		gotCheckpoint, got, err := read(iotest.OneByteReader(strings.NewReader(encode(checkpoint, records...))))
		if err != nil || gotCheckpoint != checkpoint || !slices.Equal(got, records) {
			t.Fatalf("got %q, %v, %v", gotCheckpoint, got, err)
		}
	})
}

func TestLargestRecords(t *testing.T) {
	records := []mvcc.Mutation{put("n/a", 1, strings.Repeat("v", 3*bufferSize)), put(strings.Repeat("t", wire.MaxPathBytes+9), 1, "")}
	if _, got, err := read(strings.NewReader(encode("", records...))); err != nil || !slices.Equal(got, records) {
		t.Errorf("%d records, %v", len(got), err)
	}
}

// A stream that is cut off must not look like one that has ended.
func TestEveryCutAndFlippedBitIsFound(t *testing.T) {
	whole := encode("cp", sample...)
	for i := range len(whole) {
		wantInvalid(t, "cut off", whole[:i])
		for bit := range 8 {
			damaged := []byte(whole)
			damaged[i] ^= 1 << bit
			wantInvalid(t, "a flipped bit", string(damaged))
		}
	}
}

func TestImpossibleContentIsRejected(t *testing.T) {
	for name, stream := range map[string]string{
		"an unknown format":           sealed("WITN\x7f" + sampleBody + "\x04"),
		"a wrong count":               sealed("WITN\x02" + sampleBody + "\x03"),
		"an unknown kind of record":   sealed("WITN\x02\x00" + "\x03\x03n/a\x07" + "\x00\x01"),
		"an index above the frontier": encode("", put("n/a", frontier+1, "")),
		"an empty key":                encode("", put("", 1, "")),
		"a key space without a key":   encode("", put("n", 1, "")),
		"an unknown key space":        encode("", put("m/a", 1, "")),
		"too long a key":              encode("", put(strings.Repeat("n", wire.MaxPathBytes+11), 1, "")),
		"a malformed history key":     encode("", put("h1", 1, "")),
		"an event at another's index": encode("", put(mvcc.HistoryKey(1), 2, "")),
		"a deleted event":             encode("", tombstone(mvcc.HistoryKey(1), 1)),
		"an event twice":              encode("", event(1), event(1)),
		"events out of order":         encode("", event(2), event(1)),
	} {
		wantInvalid(t, name, stream)
	}
}

func TestDamagedLengthAllocatesLittle(t *testing.T) {
	for _, length := range []uint64{1 << 30, 1 << 63} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		wantInvalid(t, "a huge length", sealed(string(binary.AppendUvarint([]byte("WITN\x02"), length))+"\x00\x00"))
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 4*bufferSize {
			t.Errorf("a length of %d allocated %d bytes", length, allocated)
		}
	}
}

func TestErrorsOfTheConnectionAreReturned(t *testing.T) {
	broken := errors.New("connection reset")
	start := bytes.NewReader([]byte(encode("cp", sample...))[:20])
	if _, _, err := read(io.MultiReader(start, iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("read: %v", err)
	}
	r, w := io.Pipe()
	r.CloseWithError(broken)
	if err := write(w, "cp", sample...); !errors.Is(err, broken) {
		t.Errorf("write: %v", err)
	}
}
