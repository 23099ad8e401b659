package repotest

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/launch"
)

// With other flags, the binaries of the tests would compile every library a second time.
func TestBinariesAreBuiltWithTheFlagsOfTheMakefile(t *testing.T) {
	if want := "\nQUICK_GCFLAGS := '" + launch.QuickFlag + "' '" + launch.QuickStdFlag + "'\n"; !strings.Contains(read(t, "Makefile"), want) {
		t.Errorf("the Makefile lacks the line %q", want)
	}
}
