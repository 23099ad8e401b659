//go:build e2e

package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

func TestE2ELimitsAndRoles(t *testing.T) {
	tight := binaries.StartCluster(t, 1, "--max-value-bytes", "1000", "--max-key-bytes", "200", "--max-batch-bytes", "2000",
		"--bcrypt-cost", "4", "--auth-guest", "none", "--initial-cluster-token", "tight")
	runClusterScript(t, "limits", tight, "ROOMY="+binaries.Start(t).URL, "LONG="+strings.Repeat("x", 192))
}

func TestE2EEscapes(t *testing.T) {
	binaries.Program(t, "script")
	runClusterScript(t, "escapes", binaries.StartCluster(t, 1))
}

func TestE2EExports(t *testing.T) {
	binaries.Program(t, "etcdctl")
	binaries.Program(t, "curl")
	runClusterScript(t, "exports", binaries.StartCluster(t, 1), "ETCD="+binaries.StartEtcd(t).URL)
}

// TestE2ELoadMemory compares a large file with a small one, which leaves out what the program itself takes.
func TestE2ELoadMemory(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("SKIPPED: Maxrss has another unit")
	}
	program, m := binaries.Binary(t, "witanctl"), binaries.Start(t)
	for name, parts := range map[string][3]string{
		"map.json":  {`{"top":{`, `"key%07d":"%080[1]d",`, `"last":1}}`},
		"map.yaml":  {"top:\n", "  key%07d: v%080[1]d\n", ""},
		"dump.yaml": {"format: witan-dump/1\nroot: /\nnodes:\n", "- key: /top/key%07d\n  value: v%060[1]d\n", "index: 1\n"},
	} {
		load := func(entries int) (fileBytes, memoryBytes int64) {
			file, err := os.Create(filepath.Join(t.TempDir(), name))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			w := bufio.NewWriter(file)
			fmt.Fprint(w, parts[0])
			for i := range entries {
				fmt.Fprintf(w, parts[1], i)
			}
			fmt.Fprint(w, parts[2])
			if err := w.Flush(); err != nil {
				t.Fatal(err)
			}
			fileBytes, _ = file.Seek(0, io.SeekCurrent)
			cmd := exec.Command(program, "load", "--dry-run", "--quiet", file.Name(), "/a")
			cmd.Env = testEnv(m.URL)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", name, err, out)
			}
			return fileBytes, int64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) << 10 //nolint:unconvert // it has 32 bits on some platforms
		}
		_, base := load(1)
		if size, memory := load(100_000); memory-base > 3*size {
			t.Errorf("%s has %d bytes and takes %d", name, size, memory-base)
		}
	}
}

func TestE2ELoadObeysSIGTERM(t *testing.T) {
	cmd := exec.Command(binaries.Binary(t, "witanctl"), "load", "-", "/a")
	var document strings.Builder
	for i := range 40_000 {
		fmt.Fprintf(&document, "name%d: value\n", i)
	}
	cmd.Env, cmd.Stdin = testEnv(binaries.Start(t).URL), strings.NewReader(document.String())
	load, out := launch.Piped(t, cmd)
	// The changes do not fit into the pipe, so it cannot get past printing them.
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
	if load.Stop(t, syscall.SIGTERM).ExitStatus() != 130 {
		t.Errorf("it ended with %v", cmd.ProcessState)
	}
}
