package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestRotationAdvice(t *testing.T) {
	// The members a, b and c, each with the CAs that it trusts, as an id and a generation.
	for keys, want := range map[string]string{
		",,":                "",
		"O1,O1,":            "",
		"O1 N2,O1 N2,O1 N2": "still works at a, b, c. All members have the same new key",
		"O1,O1 N2,O1 N2":    "missing at a. Copy the cluster.key of b",
		"O1 N2,O1 N2,":      "the key at c is unknown. Copy",
		"O1 N2,N2,O1 N2":    "still works at a, c. Copy the cluster.key of b",
		"O1 X2,O1 N2,O1 N2": "the key at a is not the key at b. Do not finish",
		"O1 X2,O1 X2,N2":    "the key at a, b is not the key at c. Do not finish",
	} {
		var members []*Member
		for i, cas := range strings.Split(keys, ",") {
			m := &Member{Identity: Identity{Name: "abc"[i : i+1]}}
			for ca := range strings.FieldsSeq(cas) {
				m.metricsText += fmt.Sprintf(`witan_tls_expiry_timestamp_seconds{kind="ca",side="peer",subject="CN=witan peer CA %c generation %c"} 1`+"\n", ca[0], ca[1])
			}
			members = append(members, m)
		}
		var f Findings
		if f.checkRotation(members); len(f) != min(len(want), 1) || want != "" && !strings.Contains(f[0].What+". "+f[0].Advice, want) {
			t.Errorf("%s: found %v, want %q", keys, f, want)
		}
	}
}

func TestOnlyCertificatesOfTheKeyRenew(t *testing.T) {
	for flags, want := range map[string][2]bool{"cert-file": {}, "cluster-key": {true, true}, "cluster-key cert-file": {false, true}} {
		metrics := `witan_tls_expiry_timestamp_seconds{kind="certificate",side="client"} 1
witan_tls_expiry_timestamp_seconds{kind="certificate",side="peer"} 1`
		for flag := range strings.FieldsSeq(flags) {
			metrics += fmt.Sprintf("\nwitan_access_setting_info{flag=%q,value=\"set\"} 1", flag)
		}
		if got := certificatesOf(metrics); [2]bool{got[0].Renews, got[1].Renews} != want {
			t.Errorf("%s: %+v", flags, got)
		}
	}
}
