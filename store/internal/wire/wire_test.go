package wire

import (
	"encoding/binary"
	"errors"
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// What was written reads back, and no proper prefix or extension of it passes End.
func TestRoundTrip(t *testing.T) {
	type record struct {
		b    byte
		u    uint64
		i    int64
		text string
	}
	read := func(s string) (record, error) {
		r := NewReader(s)
		got := record{r.Byte(), r.Uvarint(), r.Varint(), r.Text()}
		return got, r.End()
	}
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Repeat(string(rapid.SliceOfN(rapid.Byte(), 0, 4).Draw(t, "text")), rapid.SampledFrom([]int{1, 64}).Draw(t, "times"))
		want := record{rapid.Byte().Draw(t, "byte"), rapid.Uint64().Draw(t, "uvarint"), rapid.Int64().Draw(t, "varint"), text}
		s := string(AppendText(binary.AppendVarint(binary.AppendUvarint([]byte{want.b}, want.u), want.i), want.text))
		if got, err := read(s); got != want || err != nil {
			t.Fatalf("got %+v, %v; want %+v", got, err, want)
		}
		for n := range len(s) {
			if _, err := read(s[:n]); !errors.Is(err, ErrMalformed) {
				t.Fatalf("%d of %d bytes: %v", n, len(s), err)
			}
		}
		if _, err := read(s + "\x00"); !errors.Is(err, ErrMalformed) {
			t.Fatalf("one byte too many: %v", err)
		}
	})
}

func TestUvarintAgreesWithTheStandardLibrary(t *testing.T) {
	for continued := range binary.MaxVarintLen64 + 2 {
		for _, end := range []string{"", "\x00", "\x01", "\x02", "\x7f", "\x01rest"} {
			s := strings.Repeat("\xff", continued) + end
			want, n := binary.Uvarint([]byte(s))
			r := NewReader(s)
			if got := r.Uvarint(); got != want || (r.Err() == nil) != (n > 0) || n > 0 && r.Rest() != s[n:] {
				t.Errorf("%q: %d, %v, rest %q; want %d after %d bytes", s, got, r.Err(), r.Rest(), want, n)
			}
		}
	}
}

func TestReadsAfterAFailureReturnZero(t *testing.T) {
	for name, fail := range map[string]func(*Reader){
		"a length beyond all memory": func(r *Reader) { r.Text() },
		"Fail":                       (*Reader).Fail,
	} {
		r := NewReader(string(binary.AppendUvarint(nil, 1<<63)) + "\x01\x01\x01\x01x")
		fail(&r)
		if r.Byte() != 0 || r.Uvarint() != 0 || r.Varint() != 0 || r.Text() != "" || r.Rest() != "" || !errors.Is(r.End(), ErrMalformed) {
			t.Errorf("the reader goes on after %s", name)
		}
	}
}

// Every string of up to seven slashes, dots and letters is compared with path.Clean.
func TestCanonicalPath(t *testing.T) {
	var try func(p string)
	try = func(p string) {
		want := p == "" || p != "/" && path.IsAbs(p) && path.Clean(p) == p
		if CanonicalPath(p) != want {
			t.Errorf("CanonicalPath(%q) = %v", p, !want)
		}
		if len(p) < 7 {
			for _, c := range "/.a" {
				try(p + string(c))
			}
		}
	}
	try("")
}

func TestChecksumIsCRC32C(t *testing.T) {
	const checkValue = 0xe3069283 // of "123456789"
	h := NewHash()
	_, _ = h.Write([]byte("1234"))
	_, _ = h.Write([]byte("56789"))
	if sum := Checksum([]byte("123456789")); sum != checkValue || h.Sum32() != checkValue {
		t.Errorf("%08x at once, %08x as a stream", sum, h.Sum32())
	}
}
