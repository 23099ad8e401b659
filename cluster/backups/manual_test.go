package backups

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/store/backup"
)

func TestManualBackupsBesideAnArchive(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	plain := func(cluster, index uint64, revision, second int64) []byte {
		var file bytes.Buffer
		w, err := backup.NewWriter(&file, backup.Info{ClusterID: cluster, Groups: 1, Index: index, Revision: revision, Time: time.Unix(second, 0)})
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Finish(); err != nil {
			t.Fatal(err)
		}
		return file.Bytes()
	}
	newer := plain(0xc, 6, 5, 200)
	var encrypted bytes.Buffer
	err = agefile.Recipients{key.Recipient()}.Encrypt(&encrypted, func(w io.Writer) error {
		_, err := w.Write(newer)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	got := archive.Replayed{
		Chain: archive.Chain{Member: "a", ClusterID: 0xc, Founding: "f"}, Since: time.Unix(50, 0), At: time.Unix(100, 0), Index: 5, Revision: 5,
	}
	for _, c := range []struct {
		name         string
		content      []byte
		identities   agefile.Identities
		newer, warns bool
	}{
		{name: "witan-c-6-r5.wbk", content: newer, newer: true},
		{name: "before-the-upgrade", content: newer, newer: true},
		{name: "v3.db", content: plain(0xc, 5, 6, 200), newer: true},
		{name: "slow-clock.wbk", content: plain(0xc, 6, 5, 90), newer: true},
		{name: "equal.wbk", content: plain(0xc, 5, 5, 200)},
		{name: "other-cluster.wbk", content: plain(0xd, 9, 9, 200)},
		{name: "earlier-founding.wbk", content: plain(0xc, 9, 9, 40)},
		{name: "b-c-00000000000000000006-20270101T000000Z_e.wbk", content: newer},
		{name: "unfinished.wbk.tmp", content: newer},
		{name: "notes.txt", content: []byte("no backup")},
		{name: "nightly.wbk.age", content: encrypted.Bytes(), identities: agefile.Identities{key}, newer: true},
		{name: "nightly.wbk.age", content: encrypted.Bytes(), warns: true},
		{name: "witan-c-5-r6-stale.wbk.age", content: encrypted.Bytes(), newer: true},
		{name: "witan-c-5.wbk.age", content: encrypted.Bytes()},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, c.name), c.content, 0o600); err != nil {
			t.Fatal(err)
		}
		names, warned := []string{archive.Root, c.name}, false
		manual := ReadManual(t.Context(), Dir{Root: dir}, names, c.identities, func(string) { warned = true })
		if name, same := NewerThan(&got, names, manual); (name == c.name) != c.newer || same != c.newer || warned != c.warns {
			t.Errorf("%s: %q, same founding %t, warned %t", c.name, name, same, warned)
		}
	}
}
