package config

import (
	"errors"
	"fmt"
	"strings"
)

// An empty value is what a template makes of a variable that is not set. If it turns a protection off, the operator
// must hear of it.

// emptySource returns the flag, variable or key that names a setting without giving it a value, or "".
func (p *parser) emptySource(name string) string {
	switch {
	case p.sources[name] == "":
		return p.empty[name]
	case p.set.Lookup(name).Value.String() != "":
		return ""
	case p.sources[name] == fromFlag:
		return "--" + name
	}
	return p.empty[name]
}

// emptyProtections returns an error for each of witan's own protections that an empty value would turn off. A gateway
// has none of them, and may cancel a setting that it shares with the members in this way.
func (p *parser) emptyProtections(c *Config) error {
	if c.IsGateway() {
		return nil
	}
	var errs []error
	check := func(name, effect string) {
		if where := p.emptySource(name); where != "" {
			errs = append(errs, fmt.Errorf("%s is empty, so %s; give it a value, or leave it out", where, effect))
		}
	}
	makesBackups := c.BackupDir != "" || c.BackupTo != ""
	if makesBackups && c.recipientFlags() == "" {
		check("backup-recipient", "backups would not be encrypted")
		check("backup-recipients-file", "backups would not be encrypted")
	}
	check("cluster-key", "no cluster key would protect this member")
	check("audit-log", "no request would be recorded")
	return errors.Join(errs...)
}

// emptyTLSWarnings warns of etcd's TLS settings that are empty. That is no error, because etcd's sample files and
// most templates list all of them, and leave the unused ones empty.
func (p *parser) emptyTLSWarnings(c *Config) (warnings []string) {
	check := func(names string, off bool, effect string) {
		for name := range strings.FieldsSeq(names) {
			if where := p.emptySource(name); off && where != "" {
				warnings = append(warnings, where+" is empty, so "+effect+"; give it a value, or leave it out")
			}
		}
	}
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
