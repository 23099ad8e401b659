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

var staleLimit = decision{
	"Under the name etcdctl, 0.12.0 read the keys of a member that had been cut off for any length of time.",
	"set `--max-stale=0` on the members",
}

var idsAboveIndex = decision{
	"0.12.0 added a job or a message before a copied one whose ID was above the cluster's index.",
	"has an ID above the cluster's index",
}

var (
	valuesHidden = decision{
		"Outside a terminal, 0.12.0's undo, rollback and restore printed passwords into the logs of pipelines.",
		"print values only with `--values`",
	}
	referencesRefused = decision{
		"0.12.0 stored ${NAME} in a .env file as text, so the program got a wrong setting.",
		"`--expand=false`",
	}
	deleteNeedsAll = decision{
		"With an unset variable as the prefix, 0.12.0's del removed all keys.",
		"add `--all`",
	}
	saltedPlanID = decision{
		"0.12.0's plan ID let the readers of a log confirm a guessed secret.",
		"valid only on the cluster",
	}
)

var userExists = decision{
	"0.12.0 replaced the password of an existing user, and said that it had created the user.",
	"`user add` refuses an existing user",
}

var lockInput = decision{
	"0.12.0 ran the command of a v3 lock with empty input.",
	"`v3 lock` passes standard input",
}

var lockInOtherAPI = decision{
	"With ETCDCTL_API=3, 0.12.0 took such a lock in v2, beside an exclusive holder in v3.",
	"`lock --limit` is refused",
}

var rangeInV3 = decision{
	"As etcdctl, 0.12.0 read a range as one v2 key.",
	"`get KEY END` and `watch KEY -- COMMAND` use v3",
}

var staleSnapshot = decision{
	"0.12.0 saved the old data of a cut-off member, and exited with 0.",
	"`snapshot save` needs `--stale`",
}

var plainAgeFile = decision{
	"0.12.0 wrote an unencrypted backup under a name that ends in .age, and exited with 0.",
	"a name that ends in `.age`",
}

// differences is the whole list. A row that no longer applies fails the test of its file.
var differences = []difference{
	{"b35bae42", "keyed.txt", 10, ` GET /v2/auth/enable: 200 {"enabled":true}`, usersInForce},
	{"b35bae42", "keyed.txt", 11, `root GET /v2/auth/users: 200 {"users":[{"user":"app","roles":[{"role":"app","permissions":{"kv":{"read":["app/*"],"write":["app/*"]}}}]},` +
		`{"user":"root","roles":[{"role":"root","permissions":{"kv":{"read":["/*"],"write":["/*"]}}}]}]}`, usersInForce},
	{"b35bae42", "keyed.txt", 12, `root GET /v2/auth/roles: 200 {"roles":[{"role":"app","permissions":{"kv":{"read":["app/*"],"write":["app/*"]}}},` +
		`{"role":"root","permissions":{"kv":{"read":["/*"],"write":["/*"]}}}]}`, usersInForce},
	{"321c98b8", "testdata/cluster/stale.txtar", 30, "unexpected command failure", staleLimit},
	{"321c98b8", "testdata/cluster/stale.txtar", 31, "no match for", staleLimit},
	{"321c98b8", "testdata/script/load.txtar", 77, "unexpected command failure", plainAgeFile},
	{"321c98b8", "testdata/script/load.txtar", 78, "no match for", plainAgeFile},
	{"321c98b8", "testdata/restore.txtar", 7, "unexpected command failure", idsAboveIndex},
	{"321c98b8", "testdata/restore.txtar", 8, "no match for", idsAboveIndex},
	{"321c98b8", "testdata/restore.txtar", 10, "unexpected command failure", idsAboveIndex},
	{"321c98b8", "testdata/restore.txtar", 11, "no match for", idsAboveIndex},

	{"321c98b8", "testdata/script/undowhole.txtar", 45, "command failure", deleteNeedsAll},
	{"321c98b8", "testdata/script/undowhole.txtar", 49, "no match", deleteNeedsAll},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 2, "command failure", referencesRefused},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 3, "no match", referencesRefused},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 4, "command failure", referencesRefused},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 5, "no match", referencesRefused},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 7, "command failure", referencesRefused},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 8, "command failure", referencesRefused},
	{"321c98b8", "testdata/script/settingsfiles.txtar", 9, "no match", referencesRefused},
	{"321c98b8", "testdata/v3trees/changesjson.txtar", 4, "differ", saltedPlanID},
	{"321c98b8", "testdata/v3trees/changesjson.txtar", 8, "differ", saltedPlanID},
	{"321c98b8", "testdata/etcd.txtar", 53, "no match", valuesHidden},
	{"321c98b8", "testdata/restore.txtar", 22, "no match", valuesHidden},
	{"321c98b8", "testdata/script/times.txtar", 30, "differ", valuesHidden},
	{"321c98b8", "testdata/script/times.txtar", 94, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 38, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 40, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 53, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 78, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 81, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 97, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 110, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 123, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 142, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undo.txtar", 144, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undomoves.txtar", 2, "command failure", valuesHidden},
	{"321c98b8", "testdata/script/undomoves.txtar", 3, "command failure", valuesHidden},
	{"321c98b8", "testdata/script/undoqueues.txtar", 17, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undoqueues.txtar", 20, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undoqueues.txtar", 26, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undoqueues.txtar", 27, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undosafely.txtar", 13, "no match", valuesHidden},
	{"321c98b8", "testdata/script/undosettings.txtar", 28, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undosettings.txtar", 31, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undosettings.txtar", 38, "differ", valuesHidden},
	{"321c98b8", "testdata/script/undowhole.txtar", 25, "no match", valuesHidden},
	{"321c98b8", "testdata/unfinished.txtar", 27, "no match", valuesHidden},
	{"321c98b8", "testdata/v3trees/load.txtar", 65, "no match", valuesHidden},

	{"321c98b8", "testdata/users.txtar", 4, "unexpected command failure", userExists},
	{"321c98b8", "testdata/users.txtar", 5, "no match for", userExists},
	{"321c98b8", "testdata/users.txtar", 6, "no match for", userExists},
	{"321c98b8", "testdata/users.txtar", 7, "no match for", userExists},
	{"321c98b8", "testdata/users.txtar", 51, "unexpected command failure", userExists},
	{"321c98b8", "testdata/users.txtar", 52, "unexpected command failure", userExists},
	{"321c98b8", "testdata/users.txtar", 53, "unexpected command failure", userExists},
	{"321c98b8", "testdata/users.txtar", 54, "no match for", userExists},
	{"321c98b8", "testdata/users.txtar", 56, "unexpected command failure", userExists},
	{"321c98b8", "testdata/v3/lock.txtar", 52, "unexpected match for", lockInput},
	{"321c98b8", "testdata/v3/dispatch.txtar", 53, "unexpected command failure", lockInOtherAPI},
	{"321c98b8", "testdata/v3/dispatch.txtar", 54, "no match for", lockInOtherAPI},
	{"321c98b8", "testdata/v3/playbook.txtar", 10, "exit code 0, want 4", rangeInV3},
	{"321c98b8", "testdata/v3/playbook.txtar", 11, "no match for", rangeInV3},
	{"321c98b8", "testdata/script/meant.txtar", 82, "no match for", rangeInV3},
	{"321c98b8", "testdata/cluster/failure.txtar", 78, "unexpected command failure", staleSnapshot},
	{"321c98b8", "testdata/cluster/failure.txtar", 80, "no match for", staleSnapshot},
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
