package s3

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
)

func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"/var/backups":                          "write s3://",
		"s3://":                                 "empty",
		"s3://id:secret@bucket":                 "AWS_ACCESS_KEY_ID",
		"s3://id:secret/x@bucket":               "write s3://",
		"s3://bucket?key=secret":                `"key" is unknown`,
		"s3://bucket?endpoint=ftp://host":       "the endpoint",
		"s3://bucket?endpoint=id:secret@host":   "the endpoint",
		"s3://bucket?endpoint=http://host/path": "the endpoint",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newBucket returns a location in an S3 server that ends with the test.
func newBucket(t *testing.T, path string) *Location {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	backend := s3mem.New()
	must(t, backend.CreateBucket("bucket"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	t.Cleanup(server.Close)
	l, err := Parse("s3://" + path + "?endpoint=" + server.URL)
	must(t, err)
	return l
}

func TestRoundTrip(t *testing.T) {
	l := newBucket(t, "bucket/a/b/")
	const name = "x y.wbk"
	data := make([]byte, partBytes+1000)
	_, _ = rand.Read(data)
	must(t, l.Save(t.Context(), name, func(w io.Writer) error { _, err := w.Write(data); return err }))
	if names, err := l.List(t.Context(), "x"); err != nil || !slices.Equal(names, []string{name}) {
		t.Errorf("listed %q, %v", names, err)
	}
	object, err := Parse(l.Path(name))
	must(t, err)
	r, err := object.Open(t.Context())
	must(t, err)
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, data) {
		t.Errorf("%d other bytes came back, %v", len(got), err)
	}
	must(t, errors.Join(r.Close(), l.Remove(t.Context(), name)))
	if _, err := object.Open(t.Context()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after its removal: %v", err)
	}
}

func TestFailedUploadLeavesNothing(t *testing.T) {
	l := newBucket(t, "bucket")
	err := l.Save(t.Context(), "failed", func(w io.Writer) error {
		_, _ = io.WriteString(w, "half")
		return io.ErrUnexpectedEOF
	})
	if names, listErr := l.List(t.Context(), ""); err == nil || listErr != nil || len(names) > 0 {
		t.Errorf("%v; listed %q, %v", err, names, listErr)
	}
	for _, name := range []string{"own-killed", "other-killed"} {
		_, err := minio.Core{Client: l.client}.NewMultipartUpload(t.Context(), l.bucket, name, minio.PutObjectOptions{})
		must(t, err)
	}
	must(t, l.RemoveUnfinished(t.Context(), "own-"))
	var left []string
	for upload := range l.client.ListIncompleteUploads(t.Context(), l.bucket, "", true) {
		left = append(left, upload.Key)
	}
	if !slices.Equal(left, []string{"other-killed"}) {
		t.Errorf("unfinished uploads: %q", left)
	}
}

func TestRefusedUploadEndsTheWriter(t *testing.T) {
	err := newBucket(t, "missing").Save(t.Context(), "a", func(w io.Writer) error { _, err := io.Copy(w, rand.Reader); return err })
	if err == nil || !strings.Contains(err.Error(), "bucket does not exist") {
		t.Errorf("got %v", err)
	}
}
