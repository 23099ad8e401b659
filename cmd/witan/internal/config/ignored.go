package config

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/spelling"
)

// ignoredGroup is a group of etcd's flags that are accepted and have no effect. They are matched by
// pattern, because each release of etcd adds flags and its configurations should still work here.
// names holds the patterns, separated by spaces. reason is optional and goes to the log.
type ignoredGroup struct {
	names  string
	reason string
}

// ignoredGroupOf returns the group that matches a flag name. It first tries without
// "experimental-", because etcd drops that prefix when a flag becomes stable.
func ignoredGroupOf(name string) (ignoredGroup, bool) {
	for _, n := range []string{strings.TrimPrefix(name, "experimental-"), name} {
		for _, f := range ignoredFlags() {
			if slices.ContainsFunc(strings.Fields(f.names), func(known string) bool { return matchesPattern(n, known) }) {
				return f, true
			}
		}
	}
	return ignoredGroup{}, false
}

// matchesPattern reports whether name is known or its plural. If known ends in "-", it matches as a
// prefix.
func matchesPattern(name, known string) bool {
	return name == known || strings.HasSuffix(known, "-") && strings.HasPrefix(name, known) || name == known+"s"
}

// flagName is the form of a flag's name. A key in a file can be any text: package flag panics for
// "=", and control characters must not reach a terminal.
var flagName = regexp.MustCompile(`^[!-<>-~]+$`)

// acceptIgnored registers an ignored flag of etcd. It returns false if no group matches the name,
// or if the name is probably a misspelling of a real flag. bare means that no value follows.
func (p *parser) acceptIgnored(name string, bare bool) (flagSpec, bool) {
	f, ok := ignoredGroupOf(name)
	if !ok || p.isTypo(name) || !flagName.MatchString(name) {
		return flagSpec{}, false
	}
	warning := "flag --" + name + " is accepted but has no effect"
	if f.reason != "" {
		warning += ": " + f.reason
	}
	spec := flagSpec{name: name, envPrefixes: []string{"WITAN", "ETCD"}, warning: warning}
	p.set.Var(&ignoredValue{bare: bare}, name, "")
	p.known = append(p.known, spec)
	return spec, true
}

// isTypo reports whether name is one or two edits away from a flag in --help.
func (p *parser) isTypo(name string) bool {
	most := 1
	if len(name) >= 12 {
		most = 2
	}
	return slices.ContainsFunc(p.known, func(spec flagSpec) bool {
		return spec.section != "" && spelling.Distance(spelling.Normalize(name), spec.name) <= most
	})
}

// etcdDefaults returns the defaults that ignored flags have had in releases of etcd, separated by
// spaces. Empty, 0 and false are left out. Files that list every setting contain many of these.
func etcdDefaults() map[string]string {
	return map[string]string{
		"backend-bbolt-freelist-type":       "array map",
		"compaction-batch-limit":            "1000",
		"compaction-sleep-interval":         "10ms",
		"discovery-dial-timeout":            "2s",
		"discovery-insecure-transport":      "true",
		"discovery-keepalive-time":          "2s",
		"discovery-keepalive-timeout":       "6s",
		"discovery-request-timeout":         "5s",
		"distributed-tracing-address":       "localhost:4317",
		"distributed-tracing-service-name":  "etcd",
		"downgrade-check-time":              "5s",
		"grpc-addr":                         "127.0.0.1:2378",
		"initial-election-tick-advance":     "true",
		"log-format":                        "json",
		"log-output":                        "default stderr",
		"log-outputs":                       "default stderr",
		"log-rotation-config-json":          `{"maxsize":100,"maxage":0,"maxbackups":0,"localtime":false,"compress":false}`,
		"logger":                            "zap capnslog",
		"max-snapshots":                     "5",
		"max-wals":                          "5",
		"metrics":                           "basic",
		"pre-vote":                          "true",
		"raft-read-timeout":                 "5s",
		"raft-write-timeout":                "5s",
		"snapshot-catch-up-entries":         "5000",
		"snapshot-catchup-entries":          "5000",
		"txn-mode-write-with-shared-buffer": "true",
		"v2-deprecation":                    "not-yet write-only",
		"wait-cluster-ready-timeout":        "5s",
		"warning-apply-duration":            "100ms",
	}
}

// isEtcdDefault reports whether value is etcd's default for an ignored flag, which needs no
// warning.
func isEtcdDefault(name, value string) bool {
	value = strings.ReplaceAll(value, " ", "")
	if slices.Contains([]string{"", "0", "0s", "false"}, value) {
		return true
	}
	defaults := etcdDefaults()[strings.ToLower(strings.TrimPrefix(name, "experimental-"))]
	return slices.ContainsFunc(strings.Fields(defaults), func(known string) bool {
		d, err := time.ParseDuration(known) // a file has it in nanoseconds
		return value == known || err == nil && value == strconv.FormatInt(int64(d), 10)
	})
}

// ignoredValue is a flag that may have any value, or none.
type ignoredValue struct {
	text string
	bare bool
}

func (v *ignoredValue) String() string { return v.text }

// Set implements flag.Value.
func (v *ignoredValue) Set(s string) error {
	v.text = s
	return nil
}

// IsBoolFlag tells the flag package whether a value follows.
func (v *ignoredValue) IsBoolFlag() bool { return v.bare }

// ignoredWarnings returns a warning for each ignored flag that differs from etcd's default.
func (p *parser) ignoredWarnings() []string {
	var warnings []string
	for _, spec := range p.known {
		value := p.set.Lookup(spec.name).Value.String()
		switch {
		case spec.warning == "":
		case !isEtcdDefault(spec.name, value):
			warnings = append(warnings, spec.warning)
		case (value == "false" || value == "0") && etcdDefaults()[strings.TrimPrefix(spec.name, "experimental-")] != "":
			p.notices = append(p.notices, spec.warning) // it turns off what etcd has on, as --pre-vote=false does
		}
	}
	return warnings
}
