//go:build e2e

package console_test

import (
	_ "embed"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

//go:embed testdata/value.js
var valueChecks string

// TestE2EValueModules runs tables and seeded random cases on the modules that need no page.
func TestE2EValueModules(t *testing.T) {
	t.Parallel()
	var faults []string
	openPage(t, binaries.Start(t).URL, "#/none").eval(valueChecks, &faults)
	for _, fault := range faults {
		t.Error(fault)
	}
}
