package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

func TestParseName(t *testing.T) {
	const chain, at = "archive/a-b_%2Fc-1f_2e/000003-00000000000000ff/", "20260102T150405.678Z"
	for path, want := range map[string]bool{
		"0000001234-" + at + "-7.base":                                true,
		"0000001234-" + at + "-7.base.age":                            true,
		"0000001/0000001234-" + at + "-" + at + "-7.piece":            true,
		"0000001/0000001234-" + at + "-" + at + "-7-behind.piece.age": true,
		"0000002/0000001234-" + at + "-" + at + "-7.piece":            false,
		"0000001234-" + at + "-7.base.tmp":                            false,
		"0000001234-20261302T150405.678Z-7.base":                      false,
		"":                                                            false,
	} {
		n, ok := ParseName(chain + path)
		if ok != want || ok && (n.Chain != Chain{"a-b_/c", 0x1f, "2e", 3, 0xff} || n.Seq != 1234 || n.Progress != 7) {
			t.Errorf("%s: %#v, %v", path, n, ok)
		}
	}
}

func TestEveryDamageIsDetected(t *testing.T) {
	t.Run("plain", func(t *testing.T) { testEveryDamage(t, "s") })
	t.Run("compressed", func(t *testing.T) { testEveryDamage(t, strings.Repeat("s", minPackBytes)) })
}

func testEveryDamage(t *testing.T, s string) {
	at := time.Unix(1e9, 5).UTC()
	name := Name{Seq: 1, Encrypted: true}
	records := []Record{{Time: at, Group: 64, RaftIndex: 7, Hash: 1 << 63, Entry: []byte(s)}, {Time: at, Users: &Users{V2: []byte("v2"), Unified: true}}}
	var piece, base bytes.Buffer
	if err := errors.Join(WritePiece(&piece, name, records), WriteBase(&base, name, BaseHeader{Stores: make([]Store, 2)}, func(group int, w io.Writer) error {
		_, err := io.WriteString(w, strings.Repeat(s, group+1))
		return err
	})); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		file []byte
		want any
		read func([]byte, Name) (any, error)
	}{
		{piece.Bytes(), records, func(b []byte, n Name) (any, error) { return ReadPiece(bytes.NewReader(b), n) }},
		{base.Bytes(), s + "," + s + s + ",", func(b []byte, n Name) (any, error) {
			var all string
			_, err := ReadBase(bytes.NewReader(b), n, func(_ Store, r io.Reader) error {
				snapshot, _ := io.ReadAll(r)
				all += string(snapshot) + ","
				return nil
			})
			return all, err
		}},
	} {
		if got, err := tt.read(tt.file, Name{Seq: 1}); err != nil || !reflect.DeepEqual(got, tt.want) {
			t.Errorf("read %v, %v; want %v", got, err, tt.want)
		}
		wantError := func(file []byte, n Name) {
			if _, err := tt.read(file, n); !errors.Is(err, ErrDamaged) && !errors.Is(err, strictjson.ErrNotUnderstood) {
				t.Errorf("%q as %v: %v", file, n, err)
			}
		}
		wantError(tt.file, Name{Seq: 2})
		wantError(tt.file, Name{Seq: 1, Chain: Chain{Nonce: 1}})
		wantError(append(bytes.Clone(tt.file), 0), name)
		for i := range tt.file {
			altered := bytes.Clone(tt.file)
			altered[i] ^= 2
			wantError(altered, name)
			wantError(tt.file[:i], name)
		}
	}
}

func TestPieceOfSeveralPacks(t *testing.T) {
	var records []Record
	for i := range uint64(3 * fullPackBytes / 1000) {
		records = append(records, Record{Time: time.Unix(1e9, 0).UTC(), RaftIndex: i, Entry: fmt.Appendf(nil, "%1000d", i)})
	}
	records[7].Entry = make([]byte, 2*fullPackBytes)
	var file bytes.Buffer
	if err := WritePiece(&file, Name{}, records); err != nil || file.Len() > fullPackBytes/10 {
		t.Errorf("%d bytes, %v", file.Len(), err)
	}
	if got, err := ReadPiece(&file, Name{}); err != nil || !reflect.DeepEqual(got, records) {
		t.Errorf("read %d of %d records, or others: %v", len(got), len(records), err)
	}
}

func TestMalformedPack(t *testing.T) {
	wantDamaged := func(payload []byte) {
		var file bytes.Buffer
		w := newFrameWriter(&file, Name{})
		w.writeFrame(framePack, payload)
		_ = w.finish()
		if _, err := ReadPiece(&file, Name{}); !errors.Is(err, ErrDamaged) {
			t.Errorf("%q: %v", payload, err)
		}
	}
	wantDamaged([]byte("not zstd"))
	for _, pack := range [][]byte{nil, {frameEntry}, appendHead(nil, frameEntry, 1), appendHead(nil, frameEnd, 0), appendHead(nil, framePack, 0)} {
		compress(pack, wantDamaged)
	}
}

// The input is one frame, and gets right checksums: random bytes would never pass them.
func FuzzPiece(f *testing.F) {
	f.Add(byte(frameEntry), make([]byte, entryHead+1))
	f.Add(byte(frameUsers), []byte(`12345678{"v2":"djI=","unified":true}`))
	f.Fuzz(func(t *testing.T, kind byte, payload []byte) {
		var file bytes.Buffer
		w := newFrameWriter(&file, Name{})
		if err := errors.Join(w.frame(kind, nil, payload), w.finish()); err != nil {
			t.Fatal(err)
		}
		records, err := ReadPiece(bytes.NewReader(file.Bytes()), Name{})
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := WritePiece(&again, Name{}, records); err != nil || len(records) != 1 && kind != framePack {
			t.Fatalf("%d records, %v", len(records), err)
		}
		if kind == frameEntry && !bytes.Equal(again.Bytes(), file.Bytes()) { // JSON has several spellings
			t.Errorf("read %q, and wrote %q", &file, &again)
		}
	})
}

// The input is a header and one snapshot, and gets right checksums.
func FuzzBase(f *testing.F) {
	f.Add([]byte(`{"program":"0.5.0","stores":[{"groups":1}],"users":{}}`), []byte("snapshot"))
	f.Add([]byte(`{"stores":[{},{"v3":true}]}`), []byte("the second snapshot is missing"))
	f.Fuzz(func(t *testing.T, header, snapshot []byte) {
		var file, got bytes.Buffer
		w := newFrameWriter(&file, Name{})
		headerErr := w.frame(frameBase, nil, header)
		_, err := snapshotWriter{w}.Write(snapshot)
		if err := errors.Join(headerErr, err, w.frame(frameSnapshot, nil, nil), w.finish()); err != nil {
			t.Fatal(err)
		}
		h, err := ReadBase(&file, Name{}, func(_ Store, r io.Reader) error { _, err := got.ReadFrom(r); return err })
		if err == nil && (len(h.Stores) != 1 || !bytes.Equal(got.Bytes(), snapshot)) {
			t.Errorf("read %d stores with %q; want one with %q", len(h.Stores), &got, snapshot)
		}
	})
}
