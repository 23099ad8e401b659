package clienttls

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/pemfile"
)

func TestCAFileBesideAClusterKey(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := clusterkey.New()
	check(err)
	text, err := key.Encode()
	check(err)
	fromFile := key.Peers.Trusted()[:1] // any CA that is not the clients'
	o := Options{CAFile: filepath.Join(t.TempDir(), "ca"), ClusterKey: filepath.Join(t.TempDir(), "key"), KeyUser: "ann"}
	check(os.WriteFile(o.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: fromFile[0].Raw}), 0o600))
	check(os.WriteFile(o.ClusterKey, text, 0o600))

	for _, o.OnlyCAFile = range []bool{false, true} {
		want := fromFile
		if !o.OnlyCAFile {
			want = slices.Concat(fromFile, key.Clients.Trusted())
		}
		config, err := Config(o)
		check(err)
		if !config.RootCAs.Equal(pemfile.Pool(want)) {
			t.Errorf("OnlyCAFile %t: the wrong CAs are trusted", o.OnlyCAFile)
		}
		if user := Own(config).Subject.CommonName; user != "ann" {
			t.Errorf("the certificate is for %q", user)
		}
	}
}
