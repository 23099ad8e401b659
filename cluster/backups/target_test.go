package backups

import (
	"errors"
	"io"
	"io/fs"
	"net/http/httptest"
	"os"
	"slices"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/archive/archivetest"
	"github.com/witan-kv/witan/internal/util/s3"
)

func TestTargetsHaveFolders(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	backend := s3mem.New()
	must(backend.CreateBucket("bucket"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	defer server.Close()
	bucket, err := s3.Parse("s3://bucket/prod?endpoint=" + server.URL)
	must(err)
	dir := Dir{Root: t.TempDir(), CheckSpace: func(string) error { return nil }}

	ctx, chain := t.Context(), archive.Chain{Member: "a/b c"}
	names := []archive.Name{{Chain: chain, Seq: 1, Base: true}, {Chain: chain, Seq: 1}, {Chain: chain, Seq: 1000}}
	for _, target := range []Target{dir, bucket, new(archivetest.Target)} {
		for _, n := range names {
			must(target.Save(ctx, n.String(), func(w io.Writer) error { return archive.WritePiece(w, n, nil) }))
			must(os.WriteFile(dir.Path(names[0].String()+".tmp"), nil, 0o600))
		}
		if got, err := archivetest.Walk(ctx, target, archive.Root, archive.ParseName); err != nil || !slices.Equal(got, names) {
			t.Errorf("%T has %v, %v", target, got, err)
		}
		for _, n := range names {
			file, err := target.Get(ctx, n.String())
			must(err)
			_, err = archive.ReadPiece(file, n)
			must(errors.Join(err, file.Close(), target.Remove(ctx, n.String())))
			if _, err := target.Get(ctx, n.String()); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%T after Remove: %v", target, err)
			}
		}
	}
	must(dir.RemoveUnfinished(ctx, archive.Root, func(name string) bool { return name == names[0].String() }))
	if left, err := os.ReadDir(dir.Root); err != nil || len(left) > 0 {
		t.Errorf("left in the directory: %v, %v", left, err)
	}
}
