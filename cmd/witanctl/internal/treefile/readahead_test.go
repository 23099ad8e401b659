package treefile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const testMaxAhead = 1 << 20

func TestHugeFilesAreRefused(t *testing.T) {
	filler := bytes.Repeat([]byte("a"), testMaxAhead)
	for name, start := range map[string]string{"a.env": "A=", "a.json": `{"a": "`, "a.yaml": "a: ", "b.yaml": `{"a": "`} {
		in := io.MultiReader(strings.NewReader(start), bytes.NewReader(filler))
		if _, err := Parse(in, Options{Name: name, maxAhead: testMaxAhead}); !errors.Is(err, errTooLarge) {
			t.Errorf("%s: %.200v", name, err)
		}
	}
}

func TestLargeFilesWithManyKeysLoad(t *testing.T) {
	const keys = 65
	value := strings.Repeat("a", testMaxAhead/(keys-1))
	for name, parts := range map[string][3]string{
		"plain.json": {`{`, `"%d": "%s",`, `"last": 1}`},
		"dump.yaml":  {`{"format": "witan-dump/1", "root": "/", "nodes": [`, `{"key": "/%d", "value": "%s"},`, `{"key": "/last"}], "index": 1}`},
	} {
		text := []byte(parts[0])
		for i := range keys {
			text = fmt.Appendf(text, parts[1], i, value)
		}
		file, err := Parse(bytes.NewReader(append(text, parts[2]...)), Options{Name: name, maxAhead: testMaxAhead})
		if err != nil || file.Tree.Len() != keys+1 {
			t.Errorf("%s: %.200v", name, err)
		}
	}
}

func TestHugeFileInFolderIsRefused(t *testing.T) {
	dir := t.TempDir()
	core := filepath.Join(dir, "core")
	if err := errors.Join(os.WriteFile(core, nil, 0o600), os.Truncate(core, maxValueBytes+1)); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadFolder(dir, V2); err == nil || !strings.Contains(err.Error(), "core is larger than 32 MiB") {
		t.Errorf("got %v", err)
	}
}
