package backups

import (
	"io"
	"os"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/internal/util/agefile"
)

// A plain file must stay an *os.File, or a snapshot of etcd is copied before it is read.
func TestOpen(t *testing.T) {
	id, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	dir := Dir{Root: t.TempDir(), CheckSpace: func(string) error { return nil }}
	save := func(name string, to agefile.Recipients, text string) {
		write := func(w io.Writer) error { _, err := io.WriteString(w, text); return err }
		if err := dir.Save(t.Context(), name, func(w io.Writer) error { return to.Encrypt(w, write) }); err != nil {
			t.Fatal(err)
		}
	}
	save("key", nil, id.String())
	for _, to := range []agefile.Recipients{nil, {id.Recipient()}} {
		save("backup", to, "content")
		r, err := Open(t.Context(), dir.Path("backup"), dir.Path("key"))
		if err != nil {
			t.Fatal(err)
		}
		_, isFile := r.(*os.File)
		if got, err := io.ReadAll(r); string(got) != "content" || err != nil || isFile != (to == nil) || WasEncrypted(r) == isFile {
			t.Errorf("with %d recipients: %q, %v from a %T", len(to), got, err, r)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestNewerThan(t *testing.T) {
	got := archive.Replayed{Chain: archive.Chain{Member: "a", ClusterID: 0xc, Founding: "f"}, At: time.Unix(100, 0), Index: 5, Revision: 5}
	for _, c := range []struct {
		prefix, founding string
		index            uint64
		revision, second int64
		newer, same      bool
	}{
		{"a-c-", "f", 5, 5, 200, false, false},
		{"a-c-", "f", 6, 5, 50, true, true},
		{"b-1-c-", "f", 5, 6, 200, true, true},
		{"a-d-", "e", 1, 1, 200, true, false},
		{"a-c-", "e", 9, 9, 50, false, false},
		{"b-d-", "e", 9, 9, 200, false, false},
	} {
		b := newStored(c.prefix, c.index, c.revision, time.Unix(c.second, 0)).withFounding(c.founding)
		if name, same := NewerThan(&got, []string{archive.Root, b.name}, nil); (name == b.name) != c.newer || same != c.same {
			t.Errorf("%s: %q, %t", b.name, name, same)
		}
	}
}
