//go:build e2e

package openapi_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestE2EStockGenerator compiles what oapi-codegen makes of the whole document with its default settings.
// Our own clients do not show that, because their configurations leave out parts.
func TestE2EStockGenerator(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "client.go")
	for _, args := range [][]string{
		{"run", "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2", "-generate", "types,client", "-package", "client", "-o", file, "openapi.yaml"},
		{"build", file},
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %q: %v\n%s", args, err, out)
		}
	}
}
