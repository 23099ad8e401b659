// Package loneauth words the state in which only one API has auth enabled, so that the keys of the other are
// guarded by its users, or refused (docs/v2-or-v3.md, "Users"). Responses, the log, doctor and the offline commands all give the same advice.
//
// An API is named "v2" or "v3". Every argument api is the API without auth.
package loneauth

import (
	"fmt"
	"strings"
)

// TableHeader with the value "v2" makes a request below /v2/auth mean v2's own table, also while that is not in force.
const TableHeader = "X-Witan-Auth-Table"

// Other returns the API that has auth enabled.
func Other(api string) string {
	if api == "v2" {
		return "v3"
	}
	return "v2"
}

// Without returns the API that has auth disabled while the other has it enabled, or "".
func Without(v2Enabled, v3Enabled bool) (api string) {
	switch {
	case v2Enabled == v3Enabled:
		return ""
	case v2Enabled:
		return "v3"
	}
	return "v2"
}

// Enable returns how to enable auth in api too, as an imperative clause.
func Enable(api string) string {
	return fmt.Sprintf("enable auth in %s too, as root of %s (%s user add root; %[3]s auth enable)",
		api, Other(api), "witanctl --api "+strings.TrimPrefix(api, "v")+" -u root")
}

// Cure returns the ways to make the keys of api usable, as an imperative clause.
func Cure(api string) string {
	return fmt.Sprintf("let the users of %s guard them (witanctl -u root unify), or %s, or start the members with --unprotected-api=%s to open these keys to everybody",
		Other(api), Enable(api), api)
}

// Refusal returns why the keys of api are refused, and the Cure.
func Refusal(api string) string {
	return fmt.Sprintf("auth is enabled only in the %s API, so the keys of the %s API are refused: %s", Other(api), api, Cure(api))
}

// Guarded says who guards the keys of api in a unified cluster.
func Guarded(api string) string {
	return fmt.Sprintf("auth is enabled only in the %s API, and its users and roles guard the keys of the %s API too; see witanctl unify", Other(api), api)
}

// OpenGuest says what a role guest with /* does to the keys of api in a unified cluster. The role is in the other API's table.
func OpenGuest(api string) string {
	if api == "v2" {
		return "the role guest opens keys of v2 to everybody; see witanctl -u root --api 3 role get guest"
	}
	return "the role guest opens to everybody all keys of v3 that begin with a slash; see witanctl -u root --api 2 role get guest"
}
