package backup

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store/internal/wire"
)

// FuzzBackup reads files with correct checksums and arbitrary content. The Reader must reject
// them or return a valid tree. TestBackupDamaged covers wrong checksums.
func FuzzBackup(f *testing.F) {
	var good []byte
	for _, n := range []Node{
		{Key: "/d", Dir: true, CreatedIndex: 4, ModifiedIndex: 5},
		{Key: "/f", Value: "v", CreatedIndex: 4, ModifiedIndex: 4, HasTTL: true, Left: 1e9, Expiration: -1},
		{Key: "/d/f", Value: "v", CreatedIndex: 9, ModifiedIndex: 9},
	} {
		good = n.appendTo(good)
	}
	f.Add(good, true)
	f.Add(good[:len(good)-1], true)
	f.Add(bytes.Repeat(good, 2), true)
	f.Add([]byte{0x28, 0xb5, 0x2f, 0xfd, 0x04, 0x00, 0x01, 0x00, 0x00}, false)
	f.Add([]byte{}, false)
	f.Fuzz(func(t *testing.T, content []byte, pack bool) {
		r, err := NewReader(bytes.NewReader(forged(t, content, pack)))
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		dirs := map[string]bool{"": true}
		for {
			n, err := r.Next()
			if errors.Is(err, io.EOF) {
				t.Fatal("the end says that there are no nodes")
			}
			if errors.Is(err, ErrDamaged) {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if !dirs[parent(n.Key)] || dirs[n.Key] || n.Left < 0 || n.ModifiedIndex > 10 || n.CreatedIndex > n.ModifiedIndex {
				t.Fatalf("%+v among %v", n, dirs)
			}
			dirs[n.Key] = n.Dir
		}
	})
}

// forged returns a backup with one chunk. If pack is false, content is used as the compressed
// frame. The trailer is correct except for the number of nodes.
func forged(t *testing.T, content []byte, pack bool) []byte {
	t.Helper()
	var file bytes.Buffer
	out, err := NewWriter(&file, Info{Index: 10, Groups: 1})
	if err != nil {
		t.Fatal(err)
	}
	if out.section, out.chunk = blockChunk, content; pack {
		err = out.flush()
	} else {
		head := chunkHeader{number: 1, packed: uint32(len(content)), unpacked: 100, sum: wire.Checksum(content)}
		var block []byte
		if block, err = makeBlock(blockChunk, head.encode()); err == nil {
			err = errors.Join(out.write(block), out.write(content))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	end, err := makeJSONBlock(blockTrailer, trailer{counts: counts{Nodes: 1 << 40}, SHA256: hex.EncodeToString(out.sum.Sum(nil))})
	if err != nil {
		t.Fatal(err)
	}
	return append(file.Bytes(), end...)
}

// TestBackupDamaged alters each byte of a backup, and cuts it off everywhere.
func TestBackupDamaged(t *testing.T) {
	good := golden(t)
	if _, _, sum, err := readBackup(good); err != nil || len(sum) != 64 {
		t.Fatal(sum, err)
	}
	for i := range good {
		for _, flip := range []byte{1 << (i % 8), 0xff} {
			bad := bytes.Clone(good)
			bad[i] ^= flip
			if _, _, _, err := readBackup(bad); !errors.Is(err, ErrDamaged) {
				t.Fatalf("byte %d altered: %v", i, err)
			}
		}
		if _, _, _, err := readBackup(good[:i]); !errors.Is(err, ErrTruncated) {
			t.Fatalf("cut off after %d: %v", i, err)
		}
	}
	if _, _, _, err := readBackup(append(bytes.Clone(good), 0)); !errors.Is(err, ErrDamaged) {
		t.Errorf("with something behind it: %v", err)
	}
}

// A copy that is resumed after its source was replaced has intact blocks of two backups, so every CRC is right.
func TestSplicedBackupsAreDamaged(t *testing.T) {
	var files [2]bytes.Buffer
	for i := range files {
		w, err := NewWriter(&files[i], Info{Index: uint64(10 + i), Groups: 1})
		if err == nil {
			err = w.Finish()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	first, second := files[0].Bytes(), files[1].Bytes()
	for at := range first {
		spliced := slices.Concat(first[:at], second[at:])
		intact := bytes.Equal(spliced, first) || bytes.Equal(spliced, second)
		if _, _, _, err := readBackup(spliced); errors.Is(err, ErrDamaged) == intact {
			t.Fatalf("spliced at %d: %v", at, err)
		}
	}
}

// Writing the nodes of the golden file gives a file with the same content.
func TestRoundTrip(t *testing.T) {
	info, nodes, _, err := readBackup(golden(t))
	if err != nil {
		t.Fatal(err)
	}
	info.Auth = strings.Repeat("x", 2*blockContentSize+1)
	var file bytes.Buffer
	w, err := NewWriter(&file, info)
	if err != nil {
		t.Fatal(err)
	}
	for i := range nodes {
		err = errors.Join(err, w.Add(&nodes[i]))
	}
	if err := errors.Join(err, w.Finish()); err != nil {
		t.Fatal(err)
	}
	gotInfo, got, _, err := readBackup(file.Bytes())
	if err != nil || gotInfo != info || !slices.Equal(got, nodes) {
		t.Errorf("read %+v, %+v, %v", gotInfo, got, err)
	}
}

// golden returns a backup that was written when the format was introduced.
func golden(t *testing.T) []byte {
	t.Helper()
	b, err := os.ReadFile("../testdata/format1.wbk")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// readBackup reads all of a backup.
func readBackup(b []byte) (info Info, nodes []Node, sum string, err error) {
	r, err := NewReader(bytes.NewReader(b))
	if err != nil {
		return info, nil, "", err
	}
	defer r.Close()
	for {
		n, err := r.Next()
		if errors.Is(err, io.EOF) {
			return r.Info(), nodes, r.SHA256(), nil
		}
		if err != nil {
			return info, nil, "", err
		}
		nodes = append(nodes, n)
	}
}
