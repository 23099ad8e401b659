package backup

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// Earlier releases must reject what they would restore without v3's users, or take for damaged.
func TestUsersAndSnapshotsHaveTheNewFormat(t *testing.T) {
	for name, change := range map[string]func(*Info){
		"users":    func(i *Info) { i.FlatAuth = strings.Repeat("u", 2*blockSize) },
		"snapshot": func(i *Info) { i.Snapshot, i.Revision = true, 0 },
	} {
		want := v3Sample()
		want.info.HasFlat, want.leases, want.keys = false, nil, nil
		change(&want.info)
		file := want.write(t)
		if got, err := readContent(file); err != nil || !reflect.DeepEqual(got, want) || !bytes.Contains(file[:blockSize], []byte(formatV3)) {
			t.Errorf("%s: read %+v, %v from %q", name, got, err, file[:blockSize])
		}
	}
}

func TestPaddingAligns(t *testing.T) {
	for offset := range uint64(2 * snapshotAlignment) {
		if n := uint64(len(padding(offset))); (offset+n)%snapshotAlignment != 0 || n >= snapshotAlignment+8 {
			t.Fatalf("%d bytes follow %d", n, offset)
		}
	}
}

func TestSnapshotEnd(t *testing.T) {
	c := v3Sample()
	c.info.Snapshot = true
	file := c.write(t)
	if sum := sha256.Sum256(file[:len(file)-sha256.Size]); len(file)%512 != sha256.Size || !bytes.HasSuffix(file, sum[:]) {
		t.Errorf("its %d bytes do not end as etcd's do", len(file))
	}
	unpacker, err := zstd.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	defer unpacker.Close()
	if _, err := io.Copy(io.Discard, unpacker); err != nil {
		t.Errorf("it is not zstd: %v", err)
	}
	for i := len(file) - 1; i > len(file)-2*blockSize; i -= 5 {
		bad := bytes.Clone(file)
		bad[i]++
		if _, err := readContent(bad); !errors.Is(err, ErrDamaged) {
			t.Fatalf("byte %d altered: %v", i, err)
		}
		if _, err := readContent(file[:i]); !errors.Is(err, ErrTruncated) {
			t.Fatalf("cut off after %d: %v", i, err)
		}
	}
	if _, err := readContent(append(file, 0)); !errors.Is(err, ErrDamaged) {
		t.Errorf("with a byte more: %v", err)
	}
}
