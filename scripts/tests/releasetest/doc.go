// Package releasetest holds witan to what its releases stored and spoke (scripts/releases.txt).
//
// testdata/COMMIT has data directories, backups, archives, snapshots, dumps and mirrors' states that the
// binaries of that release wrote, with the answers that they gave. Every build must give the same answers.
// These files are never changed. To add those of a new release, list it and run
//
//	go test ./scripts/tests/releasetest -run TestRecord -record COMMIT
//
// testdata/commands/RELEASE has users' scripts, and containers_e2e_test.go has their container set-ups. Both run on
// the release that they were written for, and on this build.
//
// A release is compiled from git's history, unless its programs are in $WITANTEST_BIN/COMMIT.
// If $WITANTEST_RELEASE names a commit, the tests that need the programs of another release are skipped.
// With WITANTEST_SCRIPTS=edited, so are most of the last release's scripts that this build has unchanged.
//
// differences_test.go lists all that a build may do differently from a release.
package releasetest
