//go:build e2e

package schematest

import (
	"context"
	"flag"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
)

var (
	program   = flag.String("schemathesis", "", "the absolute path of Schemathesis")
	seed      = flag.String("seed", "1", "the seed of the generated requests")
	examples  = flag.String("examples", "30", "the number of random requests for each operation")
	timeLimit = flag.Duration("time-limit", 30*time.Minute, "fail if Schemathesis has not finished after this time")
)

// TestSchemathesis passes the arguments after "--" on to Schemathesis.
func TestSchemathesis(t *testing.T) {
	if err := sandbox.CheckOnlyLoopback(); err != nil {
		t.Fatal(err)
	}
	cluster := binaries.StartCluster(t, 3, "--enable-pprof", "--bcrypt-cost", "4", "--election-timeout", "5000")
	placeholders := createFixtures(t, cluster[0].URL)
	placeholders["EXAMPLES"] = *examples // --max-examples would also override the number of scenarios
	p := newProxy(cluster[0].URL)
	server := httptest.NewServer(p)
	runSchemathesis(t, server.URL, writeConfig(t, placeholders))
	server.Close()

	for _, kind := range slices.Sorted(maps.Keys(p.findings)) {
		t.Errorf("%s: %s", kind, p.findings[kind])
	}
	fuzzed := fuzzedOperations(t)
	for _, shortfall := range p.shortfalls(fuzzed) {
		t.Error("too little was tested:", shortfall)
	}
	t.Logf("checked %d responses; these operations never succeeded: %s", p.total(), p.neverSucceeded(fuzzed))
	for _, m := range cluster {
		m.AwaitHealthy()
	}
}

// writeConfig returns the path of a copy of schemathesis.toml in which the placeholders are filled in.
func writeConfig(t *testing.T, placeholders map[string]string) string {
	t.Helper()
	template, err := os.ReadFile("schemathesis.toml")
	if err != nil {
		t.Fatal(err)
	}
	config := os.Expand(string(template), func(name string) string { return placeholders[name] })
	path := filepath.Join(t.TempDir(), "schemathesis.toml")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func runSchemathesis(t *testing.T, target, config string) {
	t.Helper()
	document, err := filepath.Abs("../../../openapi/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"--config-file", config, "run", document, "--url", target, "--seed", *seed}
	for _, operation := range slices.Sorted(maps.Keys(leftOut)) {
		args = append(args, "--exclude-operation-id", operation)
	}
	ctx, cancel := context.WithTimeout(t.Context(), *timeLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, *program, append(args, flag.Args()...)...)
	cmd.Dir = t.TempDir() // for its caches
	// It inherits no variables, and so no proxy settings. The hash seed fixes the order of Python's sets.
	cmd.Env = []string{"PYTHONHASHSEED=0", "PYTHONUTF8=1"}
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Errorf("Schemathesis failed, or did not finish within %s: %v", *timeLimit, err)
	}
}
