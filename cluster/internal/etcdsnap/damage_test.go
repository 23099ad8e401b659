package etcdsnap_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/store/backup"
)

var corruptions = flag.Int("corruptions", 200, "how many damaged files TestSeededDamage reads")

// treePages returns the offsets of the pages of a kind: 1 for branches, 2 for leaves.
func treePages(file []byte, kind uint16) (offsets []int) {
	for at := 2 * pageSize; at < len(file); at += pageSize {
		if binary.NativeEndian.Uint64(file[at:]) == uint64(at/pageSize) && binary.NativeEndian.Uint16(file[at+8:]) == kind {
			offsets = append(offsets, at)
		}
	}
	return offsets
}

func TestDamage(t *testing.T) {
	good := filledDatabase().file(t)
	branch, leaf := treePages(good, 1)[0], treePages(good, 2)[1]
	child := branch + 16 + 8 // the first of that branch
	set := func(at int, b ...byte) []byte { return slices.Concat(good[:at], b, good[at+len(b):]) }
	lastSize := leaf + 16*int(good[leaf+10]) + 12 // of the last value of that leaf
	flipped := withChecksum(good)
	flipped[bytes.Index(good, []byte("vvvv"))]++
	for name, tc := range map[string]struct {
		file []byte
		want string
	}{
		"a value under the checksum": {flipped, "damaged: its SHA-256"},
		"cut in the first page":      {good[:50], "cut off"},
		"cut in a page":              {good[:len(good)-100], "cut off"},
		"cut between pages":          {good[:len(good)-pageSize], "cut off"},
		"cut in the checksum":        {withChecksum(good)[:len(good)+31], "cut off"},
		"too long":                   {append(withChecksum(good), '\n'), "damaged: it has 33 bytes beyond"},
		"the first meta page":        {set(40, 0xff), "meta page at byte 0"},
		"the second meta page":       {set(pageSize+40, 0xff), "meta page at byte 1024"},
		"a cycle":                    {set(child, good[branch:branch+8]...), "do not form a tree"},
		"a child beyond the end":     {set(child+4, 1), "refers to page"},
		"a child twice":              {set(child+16, good[child:child+8]...), "damaged"},
		"a page of zeros":            {set(leaf, make([]byte, pageSize)...), "is invalid"},
		"an element less":            {set(leaf+10, good[leaf+10]-1), "is invalid"},
		"a last value too short":     {set(lastSize, good[lastSize]-2), "is invalid"},
		"a value beyond its page":    {set(leaf+16+12, 0xff, 0xff, 0xff, 0x7f), "is invalid"},
	} {
		if _, err := read(t, bytes.NewReader(tc.file), t.TempDir()); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v does not say %q", name, err, tc.want)
		}
		if _, err := etcdsnap.ReadStatus(t.Context(), bytes.NewReader(tc.file), t.TempDir()); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: the status: %v does not say %q", name, err, tc.want)
		}
	}
}

// Without a checksum, damage inside a key or value can pass. Damage to the structure must never crash, hang
// or lose a record. The file, and so the test, is the same in every run.
func TestSeededDamage(t *testing.T) {
	d := filledDatabase()
	good, want, dir := d.file(t), d.read(t), t.TempDir()
	pages := slices.Concat(treePages(good, 1), treePages(good, 2))
	for seed := range uint64(*corruptions) {
		random, file := rand.New(rand.NewPCG(seed, 0)), bytes.Clone(good)
		page, structural := pages[random.IntN(len(pages))], seed%2 == 0
		reach := pageSize
		if structural {
			reach = 16 + 16*int(binary.NativeEndian.Uint16(good[page+10:]))
		}
		for range 1 + random.IntN(3) {
			file[page+random.IntN(reach)] ^= 1 << random.IntN(8)
		}
		got, err := read(t, bytes.NewReader(file), dir)
		switch {
		case err != nil && strings.Contains(err.Error(), "runtime error"):
			t.Errorf("seed %d: the damage has reached bbolt: %v", seed, err)
		case err == nil && structural && (!slices.Equal(got.keys, want.keys) || got.Users != want.Users || got.Leases != want.Leases):
			t.Errorf("seed %d: read other content: %s", seed, cmp.Diff(want.keys, got.keys))
		}
	}
	if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
		t.Errorf("%v is left, %v", left, err)
	}
}

// A file that is cut while it is mapped makes the next access fault.
func TestFileShrinks(t *testing.T) {
	d := filledDatabase()
	for id := range int64(100) {
		d.grant(id+1, 1000)
	}
	f := onDisk(t, d.file(t))
	s, err := etcdsnap.Open(t.Context(), f, t.TempDir())
	must(t, err)
	defer s.Close()
	err = s.Read(t.Context(), func(*backup.Lease) error { return os.Truncate(f.Name(), 2*pageSize) }, nil)
	if !errors.Is(err, etcdsnap.ErrDamaged) {
		t.Error(err)
	}
}

func TestDatabaseInUse(t *testing.T) {
	f := onDisk(t, emptyDatabase().file(t))
	db, err := bbolt.Open(f.Name(), 0o600, &bbolt.Options{NoSync: true})
	must(t, err)
	defer func() { must(t, db.Close()) }()
	if _, err := read(t, f, t.TempDir()); err == nil || !strings.Contains(err.Error(), "running etcd") {
		t.Error(err)
	}
}
