package doctor

import (
	"fmt"
	"time"

	"github.com/witan-kv/witan/internal/util/shell"
)

// certificatesOf returns the certificates in the metrics of a member or a gateway.
func certificatesOf(metrics string) []Certificate {
	soon := map[string]bool{}
	for _, s := range seriesOf(metrics, "witan_tls_expires_soon") {
		soon[s.key] = s.value > 0
	}
	isSet := setFlagsOf(metrics)
	all := []Certificate{}
	for _, s := range seriesOf(metrics, "witan_tls_expiry_timestamp_seconds") {
		side, kind := s.labels["side"], s.labels["kind"]
		renews := isSet["cluster-key"] && kind == "certificate" && (side == "peer" || !isSet["cert-file"])
		all = append(all, Certificate{side, kind, s.labels["subject"], time.Unix(int64(s.value), 0).UTC(), soon[s.key], renews})
	}
	return all
}

// checkCertificates reports the TLS files of a member or a gateway.
func (f *Findings) checkCertificates(who, metrics string, now time.Time) {
	for _, s := range seriesOf(metrics, "witan_tls_reload_failed") {
		if s.value > 0 {
			f.add(Warning, fmt.Sprintf("%s cannot use a changed TLS file for %ss", who, s.labels["side"]),
				"Its log shows the error. Repair the file before the next restart, because the previous version stays in use only until then.")
		}
	}
	for _, c := range certificatesOf(metrics) {
		if !c.Soon {
			continue
		}
		at := c.Expires
		thing, advice := "certificate", "Replace its file; no restart is needed."
		verbs := map[bool]string{false: "expires", true: "has expired"}
		severity := map[bool]Severity{false: Warning, true: Problem}[now.After(at)]
		switch c.Kind {
		case "intermediate":
			thing = "intermediate CA"
		case "ca":
			thing, advice = "CA", "Renew or replace the CA; see docs/without-key.md."
		case "extra-ca":
			thing, advice, severity = "CA", "Renew it, or remove it from the CA file if nobody uses it.", Warning
		case "crl":
			thing, advice, severity = "revocation list of", "Install a newer revocation list. Until then, the current one stays in use.", Warning
			verbs = map[bool]string{false: "is due for an update", true: "was due for an update"}
		}
		f.add(severity, fmt.Sprintf("%s: the %s %s for %ss %s at %s", who, thing, shell.Printable(c.Subject), c.Side,
			verbs[now.After(at)], at.Format(time.RFC3339)), advice)
	}
}
