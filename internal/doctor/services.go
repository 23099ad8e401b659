package doctor

import (
	"fmt"
	"slices"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/shell"
)

// maxSkipped is how many entries below /services get a finding of their own. One more counts the rest.
const maxSkipped = 3

// WithServices adds the entries below /services that are not understood. They stand apart from Diagnose
// because they depend on what the caller may read. f is not changed.
func (f Findings) WithServices(skipped []service.Skipped) Findings {
	f = slices.Clone(f)
	named := len(skipped)
	if named > maxSkipped+1 {
		named = maxSkipped
	}
	for _, s := range skipped[:named] {
		f.add(Warning, fmt.Sprintf("the entry %s is left out of the services: %s", shell.Printable(s.Key), shell.Printable(s.Reason)),
			"Correct it, or delete it. docs/services.md has the format.")
	}
	if rest := len(skipped) - named; rest > 0 {
		f.add(Warning, fmt.Sprintf("%d more entries below %s are left out of the services", rest, service.Dir), `GET /v2/services lists them as "skipped".`)
	}
	return f.sorted()
}
