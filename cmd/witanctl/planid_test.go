package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestPlanIDDependsOnTheCluster(t *testing.T) {
	t.Parallel()
	first, second := binaries.Start(t), binaries.Start(t)
	for _, api := range []string{"2", "3"} {
		planAt := func(url string) string {
			cmd := exec.CommandContext(t.Context(), binaries.Binary(t, "witanctl"), "--api", api, "load", "--dry-run", "--quiet", "-", "/app")
			cmd.Env = testEnv(url)
			cmd.Stdin = strings.NewReader("pin: 4711")
			out, err := cmd.Output()
			if err != nil {
				t.Fatal(err)
			}
			return string(out)
		}
		id := planAt(first.URL)
		if again := planAt(first.URL); again != id {
			t.Errorf("v%s: one cluster gives %q and %q", api, id, again)
		}
		if planAt(second.URL) == id {
			t.Errorf("v%s: two clusters give %q", api, id)
		}
	}
}
