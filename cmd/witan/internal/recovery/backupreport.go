package recovery

import (
	"fmt"
	"io"
	"strings"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/loneauth"
	"github.com/witan-kv/witan/store/backup"
)

// This file has the lines that restore, recover and verify share.

// sourceName names a path, an S3 URL or "-".
func sourceName(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

func printEtcdSnapshot(w io.Writer, path string, r *offline.EtcdReport) {
	if r.Checksummed {
		fmt.Fprintf(w, "%s: snapshot of etcd 3; its SHA-256 is right\n", sourceName(path))
	} else {
		fmt.Fprintf(w, "%s: database of etcd 3 without a SHA-256, so only its structure is checked; a copy of member/snap/db may lack the last writes\n",
			sourceName(path))
	}
	switch {
	case !r.FromWitan:
		fmt.Fprintln(w, "keys and users of v2 are not in such a file; witanctl migrate copies those keys from a running etcd")
	case r.RanInEtcd:
		fmt.Fprintln(w, "etcd was restored from a snapshot of witan; the keys and users of v2 are as old as that snapshot")
	}
}

// printDetached reports the keys of a snapshot of etcd that have lost their lease. r may be nil.
func printDetached(w io.Writer, r *offline.EtcdReport) {
	if r != nil && r.Detached > 0 {
		fmt.Fprintf(w, "v3 keys whose lease is not in the file: %d; they are kept without one, and never expire, as in etcd\n", r.Detached)
	}
}

// printUsers reports the users of each API that has any, and what becomes of the keys of an API without auth.
func printUsers(w io.Writer, verb string, v2, v3 offline.UserReport, unified bool) {
	printUsersOf(w, "v2", verb, v2)
	printUsersOf(w, "v3", verb, v3)
	switch api := loneauth.Without(v2.Enabled, v3.Enabled); {
	case api == "":
	case unified && v3.Enabled:
		fmt.Fprintln(w, "auth is enabled for both APIs: they share the users and roles of the v3 API")
	case unified:
		fmt.Fprintln(w, loneauth.Guarded(api))
	default:
		fmt.Fprintln(w, loneauth.Refusal(api))
	}
}

// printUsersOf reports the users of one API, if it has any.
func printUsersOf(w io.Writer, api, verb string, r offline.UserReport) {
	if r == (offline.UserReport{}) {
		return
	}
	state := "disabled"
	if r.Enabled {
		state = "enabled"
	}
	fmt.Fprintf(w, "%s users %s: %d, roles: %d; auth is %s\n", api, verb, r.Users, r.Roles, state)
}

// printNoQuorum warns of a backup that is the copy of a member without a quorum, or was salvaged.
func printNoQuorum(w io.Writer, info *backup.Info) {
	if info.NoQuorum {
		fmt.Fprintln(w, "warning: "+backup.NoQuorumWarning)
	}
	if strings.HasPrefix(info.Version, salvagedPrefix) {
		fmt.Fprintln(w, "warning: the file was made with --salvage, and may lack keys and users; check that auth is as it should be before clients connect")
	}
}
