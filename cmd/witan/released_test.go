package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
)

var recordFrom = flag.String("record", "", "rewrite testdata/released.txt with the output of the witan at this absolute path")

// varying matches the output that depends on the clock, on chance or on the build.
var varying = regexp.MustCompile(`\b[0-9a-f]{12,16}\b|until \d{4}-\d\d-\d\d|http://127\.0\.0\.1:\d+|(?m:^(Git SHA|Go [\w/]+|Witan [Vv]ersion): .*|^witan \d.*)`)

// TestReleasedCommandLines runs the lines of testdata/released.txt in one directory, in which A is the sample archive.
func TestReleasedCommandLines(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it opens many stores")
	}
	const path = "testdata/released.txt"
	want, readErr := os.ReadFile(path)
	self, err := os.Executable()
	dir, bin := t.TempDir(), t.TempDir()
	for _, name := range []string{"witan", "etcd", "etcdutl"} {
		err = errors.Join(err, os.Symlink(cmp.Or(*recordFrom, self), filepath.Join(bin, name)))
	}
	if err := errors.Join(readErr, err, os.CopyFS(filepath.Join(dir, "A"), os.DirFS(sampleArchive))); err != nil {
		t.Fatal(err)
	}
	healthy := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer healthy.Close()
	var got strings.Builder
	for line := range strings.Lines(string(want)) {
		if strings.HasPrefix(line, "#") {
			got.WriteString(line)
		}
		if script, ok := strings.CutPrefix(line, "$ "); ok {
			cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "TZ=UTC", "URL="+healthy.URL)
			out, _ := cmd.Output() // the status is compared
			text := varying.ReplaceAllString(strings.ReplaceAll(string(out), dir, "."), "…")
			fmt.Fprintf(&got, "%s%s[%d]\n", line, text, cmd.ProcessState.ExitCode())
		}
	}
	if *recordFrom != "" {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if diff := gocmp.Diff(strings.Split(string(want), "\n"), strings.Split(got.String(), "\n")); diff != "" {
		t.Errorf("(-released +this build):\n%s", diff)
	}
}
