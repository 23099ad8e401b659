package status

import (
	"fmt"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// checkCertificates reports the TLS files of a member or a gateway.
func (f *findings) checkCertificates(who, metrics string, now time.Time) {
	for _, s := range seriesOf(metrics, "witan_tls_reload_failed") {
		if s.value > 0 {
			f.add(warning, fmt.Sprintf("%s cannot use a changed TLS file for %ss", who, s.labels["side"]),
				"Its log says why. Repair the file before the next restart, which would read it.")
		}
	}
	soon := map[string]bool{}
	for _, s := range seriesOf(metrics, "witan_tls_expires_soon") {
		soon[s.key] = s.value > 0
	}
	for _, s := range seriesOf(metrics, "witan_tls_expiry_timestamp_seconds") {
		if !soon[s.key] {
			continue
		}
		at, kind := time.Unix(int64(s.value), 0).UTC(), s.labels["kind"]
		thing, advice := "certificate", "Replace its file; no restart is needed."
		verbs := map[bool]string{false: "expires", true: "has expired"}
		severity := map[bool]severity{false: warning, true: problem}[now.After(at)]
		switch kind {
		case "intermediate":
			thing = "intermediate CA"
		case "ca":
			thing, advice = "CA", "Renew or replace the CA; see docs/security.md."
		case "extra-ca":
			thing, advice, severity = "CA", "Renew it, or remove it from the CA file if nobody uses it.", warning
		case "crl":
			thing, advice, severity = "revocation list of", "Install a newer list. Until then this one stays in use.", warning
			verbs = map[bool]string{false: "is due for an update", true: "was due for an update"}
		}
		f.add(severity, fmt.Sprintf("%s: the %s %s for %ss %s at %s", who, thing, cli.Printable(s.labels["subject"]), s.labels["side"],
			verbs[now.After(at)], at.Format(time.RFC3339)), advice)
	}
}
