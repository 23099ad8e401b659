package etcdsnap_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/store/backup"
)

// written is what a test gives a Writer.
type written struct {
	revision int64
	leases   []backup.Lease
	keys     []backup.FlatKey
	users    *v3auth.Table
	carried  []byte
}

func (c *written) write(t *testing.T, checkSpace func() error) (*os.File, error) {
	t.Helper()
	f, err := etcdsnap.TempFile(t.TempDir())
	must(t, err)
	t.Cleanup(func() { _ = f.Close() })
	w := etcdsnap.NewWriter(f, t.TempDir(), checkSpace)
	defer w.Close()
	for i := range c.leases {
		err = errors.Join(err, w.AddLease(&c.leases[i]))
	}
	for i := range c.keys {
		err = errors.Join(err, w.AddKey(t.Context(), &c.keys[i]))
	}
	stream := w.Carry()
	_, _ = stream.Write(c.carried) // Flush has the error
	if err = errors.Join(err, stream.Flush()); err == nil {
		_, err = w.Finish(t.Context(), c.revision, c.users)
	}
	return f, err
}

// largeContent takes several transactions and runs of the sorter. Its keys were not changed in their order, and
// three share each revision.
func largeContent() written {
	c := written{revision: 50, carried: bytes.Repeat([]byte("0123456"), 100_000)}
	for i := range int64(90) {
		c.keys = append(c.keys, backup.FlatKey{
			Key: fmt.Sprintf("k%02d\xff", i), Value: strings.Repeat(fmt.Sprintf("%02d", i), 50_000), CreateRevision: 2, ModRevision: 50 - i%30, Version: i + 1,
		})
	}
	return c
}

func TestWriterRoundTrip(t *testing.T) {
	t.Parallel()
	key := backup.FlatKey{Key: "k", CreateRevision: 2, ModRevision: 3, Version: 2, Lease: -7}
	leases := []backup.Lease{{ID: 5, TTL: 60, Left: time.Minute}, {ID: -7, TTL: 1, Left: time.Second}}
	users := &v3auth.Table{
		Version: 9, Enabled: true,
		Users: map[string]v3auth.User{"root": {Hash: "hash", Roles: []string{"r", "root"}, Since: 9}, "cert": {NoPassword: true, Since: 9}},
		Roles: map[string]v3auth.Role{"none": {}, "r": {Permissions: []v3auth.Permission{
			{Key: []byte("a"), Read: true}, {Key: []byte("b"), RangeEnd: []byte{0}, Write: true}, {Key: []byte("c"), Read: true, Write: true},
		}}},
	}
	lowest := backup.FlatKey{Key: "\x00", CreateRevision: 2, ModRevision: 2, Version: 1}
	for name, tc := range map[string]written{
		"a new store":                 {revision: 1},
		"all keys were deleted":       {revision: 8},
		"the last change is a put":    {revision: 3, leases: leases, keys: []backup.FlatKey{key}, users: users},
		"the last change is a delete": {revision: 4, keys: []backup.FlatKey{lowest}},
		"a restored store":            {revision: 1 << 50, leases: leases, keys: []backup.FlatKey{key}},
		"large":                       largeContent(),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, err := tc.write(t, func() error { return nil })
			must(t, err)
			got, err := read(t, f, t.TempDir())
			must(t, err)
			if !got.Checksummed || got.Revision != tc.revision || !reflect.DeepEqual(got.leases, tc.leases) || !reflect.DeepEqual(got.keys, tc.keys) {
				t.Errorf("it has the revision %d, the leases %v and %d keys", got.Revision, got.leases, len(got.keys))
			}
			if tc.users != nil && got.Users != tc.users.Encode() {
				t.Errorf("the users are %s", got.Users)
			}
			if got := carried(t, f); !bytes.Equal(got, tc.carried) {
				t.Errorf("it carries %d bytes, want %d", len(got), len(tc.carried))
			}
		})
	}
}

func carried(t *testing.T, f *os.File) []byte {
	t.Helper()
	s, err := etcdsnap.Open(t.Context(), f, t.TempDir())
	must(t, err)
	defer s.Close()
	stream, restored, err := s.Carried()
	if err != nil || restored {
		t.Fatal(restored, err)
	}
	if stream == nil {
		return nil
	}
	all, err := io.ReadAll(stream)
	must(t, err)
	return all
}

// The keys reach the disk in the sorter first.
func TestWriterStopsWithoutSpace(t *testing.T) {
	t.Parallel()
	full, c := errors.New("full"), largeContent()
	c.carried = nil
	_, err := c.write(t, func() error { return full })
	if !errors.Is(err, full) || !strings.Contains(err.Error(), "sort the keys") {
		t.Error(err)
	}
}
