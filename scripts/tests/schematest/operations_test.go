package schematest

import (
	"encoding/json"
	"slices"

	"google.golang.org/grpc/codes"
)

// leftOut gives the reason why an operation is not fuzzed.
var leftOut = map[string]string{
	"addMember":       changesMembers,
	"updateMember":    changesMembers,
	"removeMember":    changesMembers,
	"v3MemberAdd":     changesMembers,
	"v3MemberUpdate":  changesMembers,
	"v3MemberPromote": changesMembers,
	"v3MemberRemove":  changesMembers,

	"enableAuth":    switchesAuth,
	"disableAuth":   switchesAuth,
	"unify":         switchesAuth,
	"separate":      switchesAuth,
	"v3AuthEnable":  switchesAuth,
	"v3AuthDisable": switchesAuth,

	"v3Alarm": "it raises alarms",

	"v3Watch":    waitsWithoutLimit,
	"v3Observe":  waitsWithoutLimit,
	"v3Lock":     waitsWithoutLimit,
	"v3Campaign": waitsWithoutLimit,
}

const (
	changesMembers    = "it changes the members"
	switchesAuth      = "it switches authentication"
	waitsWithoutLimit = "it waits without a limit"
)

// etcdFailures lists the messages that etcd sends with status 500, although the request is at fault. witan does the
// same, and the description of each operation says so.
var etcdFailures = map[string][]string{
	"v3Unlock":   {noKey},
	"v3Leader":   {"election: no leader"},
	"v3Proclaim": {noKey, noLeaderField, "election: not leader"},
	"v3Resign":   {noKey, noLeaderField},
}

const (
	noKey         = "etcdserver: key is not provided"
	noLeaderField = `"leader" field must be provided`
)

// failsAsInEtcd reports whether the body of a response with status 500 is in etcdFailures.
func failsAsInEtcd(operation string, body []byte) bool {
	var failure struct {
		Code    codes.Code
		Message string
	}
	if err := json.Unmarshal(body, &failure); err != nil {
		return false
	}
	return failure.Code == codes.Unknown && slices.Contains(etcdFailures[operation], failure.Message)
}
