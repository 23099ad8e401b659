//go:build e2e

package coordapi_test

import "testing"

// TestE2EUses has the cases that need much simulated time or many clients, which is slow under the race
// detector. The last leaves auth enabled.
func TestE2EUses(t *testing.T) {
	t.Parallel()
	onUses(t, testExpiry, testDelays, testLongWaits, testMissedMessages, testStreamAfterBurst, testLateCopies, testLongLine, testManyWorkers,
		testWaitersAreWatches, testStoppingMember, testUsesThroughGateway, testGatewayFailover, testSlowPublisher, testWaitersWithoutQuorum, testUsePermissions)
}
