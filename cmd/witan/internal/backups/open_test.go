package backups

import (
	"io"
	"os"
	"testing"

	"filippo.io/age"

	"github.com/witan-kv/witan/internal/agefile"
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
