package check

import "github.com/witan-kv/witan/scripts/torture/internal/history"

// codeUnauthorized is v2's error code for wrong credentials and missing permissions.
const codeUnauthorized = 110

// Authorized checks that no member has denied a client of v2, all of which may use every key.
func Authorized(ops []*history.Op) (out []Violation) {
	for _, op := range ops {
		if op.Code == codeUnauthorized {
			out = append(out, violation("auth", []*history.Op{op}, "m%d denied a user whose password and permissions are valid", op.Member))
		}
	}
	return out
}

// Revocations checks that a permission of v3 holds on every member from the acknowledgement of its grant until
// its revocation is sent. Once that is acknowledged, no member may serve a later request that needs it, or
// send the event of a later write. The second result counts the later requests that were denied.
func Revocations(all []*history.Revocation) (out []Violation, denied int) {
	for _, r := range all {
		for _, a := range r.Attempts {
			switch {
			case a.Call > r.Revoked && a.Served:
				out = append(out, violation("v3-revocation", nil, "m%d served a request for %s that was sent at %v; the permission was revoked at %v",
					a.Member, r.Prefix, a.Call, r.Revoked))
			case a.Call > r.Revoked:
				denied++
			case a.Call > r.Granted && a.Return < r.Sent && !a.Served:
				out = append(out, violation("v3-auth", nil, "m%d denied a request for %s that was sent at %v; the permission was granted at %v",
					a.Member, r.Prefix, a.Call, r.Granted))
			}
		}
		for _, response := range r.Events {
			for _, c := range response.Changes {
				if sent := r.Writes[c.Value]; sent > r.Revoked {
					out = append(out, violation("v3-revocation", nil, "m%d told a watcher of %+v, which was sent at %v; the permission was revoked at %v",
						response.Member, c.KV, sent, r.Revoked))
				}
			}
		}
	}
	return out, denied
}
