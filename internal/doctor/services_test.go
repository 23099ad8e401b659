package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/service"
)

func TestSkippedServicesTakeFewLines(t *testing.T) {
	shared := append(make(Findings, 0, 9), Finding{Severity: Note})
	for _, tt := range []struct {
		skipped, lines int
		want           string
	}{
		{0, 0, ""},
		{1, 1, `the entry "/services/a\nb" is left out of the services: why`},
		{4, 4, "why"},
		{5000, 4, "4997 more entries below /services"},
	} {
		found := shared.WithServices(slices.Repeat([]service.Skipped{{Key: "/services/a\nb", Reason: "why"}}, tt.skipped))
		if len(found) != tt.lines+1 || found[tt.lines].Severity != Note || !strings.Contains(fmt.Sprint(found), tt.want) {
			t.Errorf("%d entries: %v", tt.skipped, found)
		}
		if shared[0].Severity != Note {
			t.Fatal("the findings that callers share were changed")
		}
	}
}
