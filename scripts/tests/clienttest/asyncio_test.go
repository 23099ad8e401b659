//go:build e2e && linux

package clienttest

import (
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// asyncio returns the asynchronous client, and skips the test if $LANGUAGES leaves its library out.
func asyncio(t *testing.T) drivers.Language {
	t.Helper()
	language(t, "python")
	return drivers.Asyncio()
}

func TestE2EAsyncioChecks(t *testing.T) {
	t.Parallel()
	runChecks(t, asyncio(t), "asyncio_checks.py", "Interface", "Leases", "Feeds", "Workers")
}

// The other scenarios include asyncio only if $LANGUAGES lists it.
func TestE2EAsyncioCalls(t *testing.T) {
	t.Parallel()
	l := asyncio(t)
	s := newSite(t, procs.Config{Members: 1})
	p := connect(t, l, s.urls()...)
	testKeys(t, s, p)
	testSettings(t, s, p)
	testSettingsFile(t, s, p)
	testServices(t, s, p)
	testLocks(t, s, p)
	testQueues(t, s, p)
	testTopics(t, s, p)
	testClose(t, s, p)
}
