package releasetest

import (
	"os"
	"strings"
	"testing"
)

// difference is one line of a release's samples or scripts that has another result today.
type difference struct {
	release string // its commit
	file    string // below testdata/COMMIT for a sample, or below the release's cmd/witanctl for a script
	line    int
	now     string // the whole line of a sample, or a part of the script's failure
	decision
}

// decision says why a difference is accepted. A wrong result may be corrected; a line in the changelog alone excuses nothing.
type decision struct {
	reason    string
	changelog string // a part of the line that tells users
}

var usersInForce = decision{
	"With a cluster key, 0.5.0 showed and changed a table that guarded nothing, so a deleted user could still log in.",
	"`/v2/auth` acts on the users in force",
}

var (
	bareAddress = decision{
		"A setting such as redis:7 was published as an instance.",
		"A v3 key without a lease is an instance only if",
	}
	backupNeedsQuorum = decision{
		"A member that was cut off gave a backup without the latest writes, and the command succeeded.",
		"`witanctl backup` fails without a quorum",
	}
	confdBackend = decision{
		"A configuration that named v3 was rendered from v2's keys.",
		"obeys confd's `backend",
	}
	contendersStay = decision{
		"Deleting the key of a holder gave its lock to a second one.",
		"leave the keys of locks and elections alone",
	}
	etcdctlLocksInV3 = decision{
		"A lock taken under the name etcdctl did not exclude the real etcdctl's holder.",
		"`lock` and `elect` use v3",
	}
	halfAMove = decision{
		"Undoing only the target of a move deleted the only copy of its keys.",
		"Undoing a move only in its target directory fails",
	}
	insideABatch = decision{
		"The result was a state that had never existed.",
		"refuses an index inside a batch",
	}
	listsAreReplaced = decision{
		"Items that were merged by position inherited each other's fields.",
		"`load` replaces stored lists",
	}
	lostValue = decision{
		"Half of a change was reverted, such as a host without its password.",
		"An undo with a lost old value writes nothing",
	}
	queueIDsMustFit = decision{
		"New jobs and messages sorted before the loaded ones.",
		"refuses queues and topics whose IDs do not fit",
	}
	urlIsNoPath = decision{
		"A backup for S3 went into a local directory named s3:.",
		"is refused where a local path is expected",
	}
	valuesStayOutOfLogs = decision{
		"Passwords reached the logs of pipelines.",
		"prints values only with `--values`",
	}
)

// differences is the whole list. A row that no longer applies fails the test of its file.
var differences = []difference{
	{"b35bae42", "keyed.txt", 10, ` GET /v2/auth/enable: 200 {"enabled":true}`, usersInForce},
	{"b35bae42", "keyed.txt", 11, `root GET /v2/auth/users: 200 {"users":[{"user":"app","roles":[{"role":"app","permissions":{"kv":{"read":["app/*"],"write":["app/*"]}}}]},` +
		`{"user":"root","roles":[{"role":"root","permissions":{"kv":{"read":["/*"],"write":["/*"]}}}]}]}`, usersInForce},
	{"b35bae42", "keyed.txt", 12, `root GET /v2/auth/roles: 200 {"roles":[{"role":"app","permissions":{"kv":{"read":["app/*"],"write":["app/*"]}}},` +
		`{"role":"root","permissions":{"kv":{"read":["/*"],"write":["/*"]}}}]}`, usersInForce},
	{"c31cfb14", "testdata/unprotectedv2.txtar", 46, "no match for", bareAddress},
	{"c31cfb14", "testdata/cluster/failure.txtar", 70, "exit status 1", backupNeedsQuorum},
	{"c31cfb14", "testdata/cluster/failure.txtar", 71, "no match for", backupNeedsQuorum},
	{"c31cfb14", "testdata/cluster/failure.txtar", 73, "no match for", backupNeedsQuorum},
	{"c31cfb14", "testdata/v3trees/render.txtar", 11, "exit code 0", confdBackend},
	{"c31cfb14", "testdata/v3trees/render.txtar", 12, "no match for", confdBackend},
	{"c31cfb14", "testdata/script/loadlocks.txtar", 46, "no match for", contendersStay},
	{"c31cfb14", "testdata/v3/playbook.txtar", 8, "no match for", etcdctlLocksInV3},
	{"c31cfb14", "testdata/script/undolimits.txtar", 7, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undolimits.txtar", 68, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undolimits.txtar", 69, "no match for", halfAMove},
	{"c31cfb14", "testdata/script/undolimits.txtar", 82, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undolimits.txtar", 83, "no match for", halfAMove},
	{"c31cfb14", "testdata/script/undowhole.txtar", 7, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undowhole.txtar", 8, "no match for", halfAMove},
	{"c31cfb14", "testdata/script/undowhole.txtar", 9, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undowhole.txtar", 11, "no match for", halfAMove},
	{"c31cfb14", "testdata/script/undowhole.txtar", 66, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undowhole.txtar", 67, "unexpected command failure", halfAMove},
	{"c31cfb14", "testdata/script/undo.txtar", 20, "unexpected command failure", insideABatch},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 22, "no match for", listsAreReplaced},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 23, "no match for", listsAreReplaced},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 24, "no match for", listsAreReplaced},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 25, "no match for", listsAreReplaced},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 26, "unexpected command failure", listsAreReplaced},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 27, "no match for", listsAreReplaced},
	{"c31cfb14", "testdata/script/settingsfiles.txtar", 32, "no match for", listsAreReplaced},
	{"c31cfb14", "testdata/script/undo.txtar", 73, "no match for", lostValue},
	{"c31cfb14", "testdata/script/undo.txtar", 74, "no match for", lostValue},
	{"c31cfb14", "testdata/script/undo.txtar", 79, "no match for", lostValue},
	{"c31cfb14", "testdata/restore.txtar", 33, "unexpected command failure", queueIDsMustFit},
	{"c31cfb14", "testdata/restore.txtar", 34, "have 1 matches", queueIDsMustFit},
	{"c31cfb14", "testdata/restore.txtar", 35, "no match for", queueIDsMustFit},
	{"c31cfb14", "testdata/v3/upkeep.txtar", 33, "unexpected command failure", urlIsNoPath},
	{"c31cfb14", "testdata/v3/upkeep.txtar", 34, "no match for", urlIsNoPath},
	{"c31cfb14", "testdata/v3/upkeep.txtar", 35, "unexpected command failure", urlIsNoPath},
	{"c31cfb14", "testdata/v3/upkeep.txtar", 36, "no match for", urlIsNoPath},
	{"c31cfb14", "testdata/script/exports.txtar", 19, "no match for", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/script/exports.txtar", 23, "no match for", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/script/loadlocks.txtar", 15, "stdout and changes differ", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/script/loadlocks.txtar", 17, "stdout and changes differ", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/v3trees/load.txtar", 3, "no match for", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/v3trees/load.txtar", 20, "no match for", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/v3trees/load.txtar", 47, "no match for", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/v3trees/load.txtar", 51, "no match for", valuesStayOutOfLogs},
	{"c31cfb14", "testdata/v3users.txtar", 73, "no match for", valuesStayOutOfLogs},
}

func TestDifferencesAreExplained(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	must(t, err)
	for _, d := range differences {
		if d.now == "" || d.reason == "" || d.changelog == "" || !strings.Contains(string(changelog), d.changelog) {
			t.Errorf("%s:%d of %s needs a result, a reason, and a line in the changelog with %q", d.file, d.line, d.release, d.changelog)
		}
	}
}
