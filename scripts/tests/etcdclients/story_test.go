//go:build e2e

package etcdclients

import (
	"strconv"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// tell runs the story. A comment before a step says what its program does, if the name and the outcome do not.
func (r *run) tell() {
	r.useKeys()
	r.useWatches()
	r.useRecipes()
	r.administer()
	r.crossCompaction()
	killed := r.crossFailure()
	r.crossTokenExpiry(killed)
}

func (r *run) useKeys() {
	r.step("unknown-ca", "refused")
	r.step("wrong-password", "refused")
	r.step("forbidden-put", "refused")
	// Put a, b, c and again a. Report a's value and version, the keys in descending order, and b after its deletion.
	r.step("keys", "4 2 keys/c,keys/b,keys/a missing")
	// Put and get 1 MiB of all byte values. Then put 1.75 MiB, which is above the limit.
	r.step("large-value", "intact refused")
	// Read two of three keys, add a fourth, and read the rest at the earlier revision.
	r.step("pages", "pages/a,pages/b pages/c")
	// Swap a value twice with the same condition. The second transaction reads it instead.
	r.step("transaction", "true false second")
	// Report a lease's keys and its TTL after a renewal. Revoke it, look for its key, and try to use it again.
	r.step("lease", "lease/key 60 missing refused")
	r.step("lease-expiry", "DELETE")
}

func (r *run) useWatches() {
	// Each event shows the previous and the new value.
	r.step("watch", "PUT(>1),PUT(1>2),DELETE(2>)")
	// Put 1 and 2, and delete the key. Watch only puts from the first revision, and put 3.
	r.step("watch-history", "1,2,3")
	// Delete three values of 1 MiB in one revision. Count the previous values, in fragments if the library can.
	r.step("watch-large-revision", "3")
	// Write another key, and wait until an idle watch reports that revision.
	r.step("watch-progress", "reported")
	r.step("forbidden-watch", "refused")
}

func (r *run) useRecipes() {
	// A second caller gets the lock only after the first has released it.
	r.step("lock", "excluded acquired")
	// Ask for the leader of a new election. Then observe how one candidate wins, proclaims, and resigns for another.
	r.step("election", "none one,two,three")
	// Put "key" in the namespace "tenant/", and list that prefix from inside and from outside.
	r.step("namespace", "key tenant/key")
	// Increment a counter in five concurrent software transactions.
	r.step("stm", "5")
}

func (r *run) administer() {
	// List the members, and find the leader of a status among them.
	r.step("members", "m0,m1,m2 true")
	// As root, defragment and count the alarms.
	r.step("maintenance", "0")
	r.step("hash", "hashed")
	r.step("snapshot", "saved")
	// As root, add a user who may only read, and add it again. As that user, read and write. Delete it, and log in.
	r.step("users", "refused 4 refused refused")
}

func (r *run) crossCompaction() {
	r.step("follow-news", "ready")
	r.cluster.publish("first")
	r.step("news-before-compaction", "first")
	r.cluster.compact()
	// These two ask for revision 2.
	r.step("compacted-read", "refused")
	r.step("compacted-watch", "refused")
	r.cluster.publish("compacted")
	r.step("news-after-compaction", "compacted")
}

// crossFailure kills the leader while the program watches a key and holds a lock. A library that takes several
// endpoints reconnects until its watch is on that member. The others use the follower that the test names.
func (r *run) crossFailure() (killed *procs.Member) {
	r.cluster.CatchUp() // or the new watch could receive the last news again
	leader, id := r.cluster.leader()
	follower := r.cluster.Members[(leader.ID+1)%len(r.cluster.Members)]
	r.step("prepare-failure", "ready", strconv.FormatUint(id, 10), r.url(follower))
	r.cluster.publish("alive")
	r.step("news-before-failure", "alive")

	must(r.t, leader.Kill())
	r.cluster.publish("killed")
	r.step("news-after-failure", "killed")
	r.step("put-after-failure", "written")
	// Wait for a renewal of the lock's lease, and look for the lock's key.
	r.step("lock-after-failure", "held")
	return leader
}

// crossTokenExpiry uses only one member, because witan accepts a token for longer at a member that has not seen it.
// The program logs in once for each of the last five steps, so that no step renews the token of another.
func (r *run) crossTokenExpiry(killed *procs.Member) {
	r.cluster.restartWithShortTokens(killed)
	r.step("prepare-expiry", "ready", r.url(killed))
	r.cluster.awaitTokenExpiry(killed)
	r.cluster.publish("expired")
	r.step("news-after-expiry", "expired")
	r.step("get-after-expiry", "expired")
	// Open a new watch from the revision that the test names.
	r.step("watch-after-expiry", "expired", strconv.FormatInt(r.cluster.newsRevision(), 10))
	r.step("renewal-after-expiry", "300")
	// This client has only renewed a lease, on one stream. Make a call for which the library would not log in again.
	// Its user is renewer, because witan gives the logins of one user in the same second the same token.
	r.step("token-kept-by-renewals", "accepted")
}
