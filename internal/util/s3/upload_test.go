package s3

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
)

func save(t *testing.T, l *Location, name string, size int) []byte {
	t.Helper()
	data := make([]byte, size)
	_, _ = rand.Read(data)
	must(t, l.Save(t.Context(), name, func(w io.Writer) error { _, err := w.Write(data); return err }))
	return data
}

func TestRoundTrip(t *testing.T) {
	for _, tt := range []struct {
		query      string
		size, puts int
	}{
		{"", 0, 1}, // as the marker of a kept backup
		{"", 1000, 1},
		{"?endpoint=http://store.test", partBytes, 1},
		{"?endpoint=http://store.test", 2 * partBytes, 2},
		{"?endpoint=https://storage.googleapis.com", 1000, 1},
		{"?endpoint=https://storage.googleapis.com", partBytes + 1000, 2},
	} {
		s := newStore(t)
		l := s.location(t, "s3://bucket/a/b/"+tt.query)
		const name = "x y.wbk"
		data := save(t, l, name, tt.size)
		puts := slices.DeleteFunc(s.seen(), func(r *http.Request) bool { return r.Method != http.MethodPut })
		if len(puts) != tt.puts {
			t.Errorf("%+v: %d PUTs", tt, len(puts))
		}
		for _, r := range puts {
			if r.ContentLength < int64(min(tt.size, 1)) || r.Header.Get("Content-MD5") == "" || r.Header.Get("X-Amz-Content-Sha256") != "UNSIGNED-PAYLOAD" {
				t.Errorf("%+v: a PUT of %d bytes with %v", tt, r.ContentLength, r.Header)
			}
		}
		if names, err := l.List(t.Context(), "x"); err != nil || !slices.Equal(names, []string{name}) {
			t.Errorf("%+v: listed %q, %v", tt, names, err)
		}
		object := s.location(t, l.Path(name))
		r, err := object.Open(t.Context())
		must(t, err)
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%+v: %d other bytes came back, %v", tt, len(got), err)
		}
		must(t, errors.Join(r.Close(), l.Remove(t.Context(), name)))
		if _, err := object.Open(t.Context()); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%+v: after its removal: %v", tt, err)
		}
	}
}

func unfinished(t *testing.T, l *Location) (keys []string) {
	for upload := range l.client.ListIncompleteUploads(t.Context(), l.bucket, "", true) {
		if upload.Err == nil {
			keys = append(keys, upload.Key)
		}
	}
	return keys
}

func TestFailedUploadLeavesNothing(t *testing.T) {
	l := newStore(t).location(t, "s3://bucket")
	for _, size := range []int{4, partBytes + 1} {
		err := l.Save(t.Context(), "failed", func(w io.Writer) error {
			_, _ = w.Write(make([]byte, size))
			return io.ErrUnexpectedEOF
		})
		if names, listErr := l.List(t.Context(), ""); err == nil || listErr != nil || len(names)+len(unfinished(t, l)) > 0 {
			t.Errorf("%v; listed %q, %v; unfinished: %q", err, names, listErr, unfinished(t, l))
		}
	}
	for _, name := range []string{"own-killed", "other-killed"} {
		_, err := l.client.NewMultipartUpload(t.Context(), l.bucket, name, minio.PutObjectOptions{})
		must(t, err)
	}
	must(t, l.RemoveUnfinished(t.Context(), "", func(name string) bool { return strings.HasPrefix(name, "own-") }))
	if left := unfinished(t, l); !slices.Equal(left, []string{"other-killed"}) {
		t.Errorf("unfinished uploads: %q", left)
	}
}

func TestRejectedUploadEndsTheWriter(t *testing.T) {
	l := newStore(t).location(t, "s3://missing?endpoint=store.test")
	err := l.Save(t.Context(), "a", func(w io.Writer) error { _, err := io.Copy(w, rand.Reader); return err })
	if err == nil || !strings.Contains(err.Error(), "bucket does not exist") {
		t.Errorf("got %v", err)
	}
}

func TestUploadIsSentAgain(t *testing.T) {
	for _, size := range []int{1000, partBytes + 1} {
		s, failed := newStore(t), false
		s.setIntercept(func(w http.ResponseWriter, r *http.Request) bool {
			if failed || r.Method != http.MethodPut {
				return false
			}
			failed = true
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusServiceUnavailable)
			return true
		})
		data := save(t, s.location(t, "s3://bucket"), "a", size)
		if got, err := readAll(t, s.location(t, "s3://bucket/a")); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%d other bytes came back, %v", len(got), err)
		}
	}
}
