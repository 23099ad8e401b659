package config

import "strings"

// emptyWarnings warns of each protection that is off although its setting is given, because the value is empty. That is
// what a template makes of a variable that is not set. It is no error: an empty value also asks for the default.
func (p *parser) emptyWarnings(c *Config) (warnings []string) {
	check := func(names string, off bool, effect string) {
		for name := range strings.FieldsSeq(names) {
			where := p.empty[name]
			if p.sources[name] == fromFlag {
				where = "--" + name
			}
			if off && where != "" && (!c.IsSet(name) || p.set.Lookup(name).Value.String() == "") {
				warnings = append(warnings, where+" is empty, so "+effect+"; give it a value, or leave it out")
			}
		}
	}
	check("backup-recipient backup-recipients-file", (c.BackupDir != "" || c.BackupTo != "") && c.recipientFlags() == "", "backups are not encrypted")
	check("auth-guest", !c.IsSet("auth-guest"), "guests may read and write when auth is first enabled")
	check("cluster-key", true, "no cluster key protects this member")
	check("audit-log", true, "no request is recorded")
	for _, side := range []struct {
		*TLSSide
		name, prefix string
		urls         List
	}{{&c.TLS.Client, "client", "", c.ListenClient}, {c.TLS.Peer(), "peer", "peer-", c.ListenPeer}} {
		if !hasHTTPS(side.urls) || c.ClusterKey != "" && side.name == "peer" {
			continue
		}
		hasCA, anyName := side.CAFile != "", len(side.AllowedCNs)+len(side.AllowedHosts) == 0
		check(side.prefix+"trusted-ca-file "+side.prefix+"ca-file", !hasCA && !side.CertAuth, side.name+"s need no certificate")
		check(side.name+"-cert-allowed-cn "+side.name+"-cert-allowed-hostname", hasCA && anyName, "certificates with every name are admitted")
		check(side.name+"-crl-file", hasCA, "no certificate counts as revoked")
	}
	return warnings
}
