package treefile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestMountedVolumeIsReadOnce(t *testing.T) {
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range map[string]string{
		"..2027_01/password": "old", "..2027_02/password": "new", "..2027_02/tls/key": "k", ".a..b": "1",
	} {
		path := filepath.Join(dir, "secret", name)
		must(os.MkdirAll(filepath.Dir(path), 0o700))
		must(os.WriteFile(path, []byte(content), 0o600))
	}
	for link, target := range map[string]string{"..data": "..2027_02", "password": "..data/password", "tls": "..data/tls"} {
		must(os.Symlink(target, filepath.Join(dir, "secret", link)))
	}
	file, err := ReadFolder(dir, V3)
	must(err)
	if got, want := outline(file.Tree), "/secret/.a..b=1 /secret/password=new /secret/tls/key=k"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
