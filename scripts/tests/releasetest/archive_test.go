package releasetest

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// pack writes a directory to a .tar.zst file.
func pack(t *testing.T, dir, file string) {
	t.Helper()
	var packed bytes.Buffer
	compressor, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBetterCompression))
	must(t, err)
	w := tar.NewWriter(compressor)
	must(t, errors.Join(w.AddFS(os.DirFS(dir)), w.Close(), compressor.Close()))
	must(t, os.WriteFile(file, packed.Bytes(), 0o644))
}

// unpack is the inverse of pack.
func unpack(t *testing.T, file, dir string) {
	t.Helper()
	packed, err := os.ReadFile(file)
	must(t, err)
	decompressor, err := zstd.NewReader(bytes.NewReader(packed))
	must(t, err)
	defer decompressor.Close()
	must(t, os.MkdirAll(dir, 0o700))
	for r := tar.NewReader(decompressor); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		must(t, err)
		if path := filepath.Join(dir, h.Name); h.Typeflag == tar.TypeDir {
			must(t, os.MkdirAll(path, 0o700))
		} else {
			writeSparse(t, path, r, h.Size)
		}
	}
}

// writeSparse leaves holes for zeros, of which the preallocated files of a killed member mostly consist.
func writeSparse(t *testing.T, path string, r io.Reader, size int64) {
	t.Helper()
	f, err := os.Create(path)
	must(t, err)
	block, zeros := make([]byte, 64<<10), make([]byte, 64<<10)
	for at := int64(0); at < size; at += int64(len(block)) {
		part := block[:min(int64(len(block)), size-at)]
		_, err := io.ReadFull(r, part)
		if err == nil && !bytes.Equal(part, zeros[:len(part)]) {
			_, err = f.WriteAt(part, at)
		}
		must(t, err)
	}
	must(t, errors.Join(f.Truncate(size), f.Close()))
}
