package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"strings"
	"sync"
)

// Files has the directory ui.
//
//go:embed ui
var Files embed.FS

// contentTypes maps the extensions in ui to media types. Package mime would ask the machine, whose
// tables may name a type that browsers reject for a module.
var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".svg":  "image/svg+xml",
}

// file is an embedded file, ready to be sent.
type file struct {
	plain, packed []byte
	tag           string // a hash of plain, in quotes
}

// files maps the paths below ui to their files. Each is compressed when it is first asked for, so
// a server whose console nobody opens pays nothing.
var files = sync.OnceValue(func() map[string]func() file {
	all := map[string]func() file{}
	// Reading embedded files cannot fail.
	_ = fs.WalkDir(Files, "ui", func(name string, entry fs.DirEntry, _ error) error {
		if !entry.IsDir() {
			all[strings.TrimPrefix(name, "ui/")] = sync.OnceValue(func() file { return prepare(name) })
		}
		return nil
	})
	return all
})

func prepare(name string) file {
	// Neither embedded files nor buffers fail.
	plain, _ := Files.ReadFile(name)
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	_, _ = zip.Write(plain)
	_ = zip.Close()
	sum := sha256.Sum256(plain)
	return file{plain, packed.Bytes(), fmt.Sprintf(`"%x"`, sum[:12])}
}
