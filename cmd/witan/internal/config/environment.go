package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/spelling"
)

// applyEnvironment sets the flags that are not yet set from their variables. It warns of unknown
// ETCD_* and WITAN_* variables, and of values that cleanValue has changed.
func (p *parser) applyEnvironment(env []string) (warnings []string, err error) {
	values := ownVariables(env)
	for _, variable := range []string{defaultDataDirVariable, defaultListenVariable, defaultAdvertiseVariable, imageVariable} {
		delete(values, variable) // they are applied after the file
	}
	for _, variable := range slices.Sorted(maps.Keys(values)) {
		if name, isEtcd := strings.CutPrefix(variable, "ETCD_"); isEtcd && values[variable] != "" && !p.hasVariable(variable) {
			p.acceptIgnored(strings.ReplaceAll(strings.ToLower(name), "_", "-"), false)
		}
	}
	var errs []error
	for _, spec := range p.known {
		for _, variable := range spec.variables() {
			raw, ok := values[variable]
			delete(values, variable)
			if !ok {
				continue
			}
			value, more := cleanValue("environment variable "+variable, spec, raw)
			if p.sources[spec.setting()] != "" {
				p.noticeOverridden(spec.setting(), variable, value)
				continue
			}
			warnings = append(warnings, more...)
			if value == "" {
				p.empty[spec.setting()] = "environment variable " + variable
				continue
			}
			if err := p.apply(spec.setting(), value, variable); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", variable, err))
			}
		}
	}
	for _, variable := range slices.Sorted(maps.Keys(values)) {
		if values[variable] != "" && !slices.Contains(rootPasswordVariables, variable) {
			p.unknown = append(p.unknown, variable)
			warnings = append(warnings, "environment variable "+variable+" is not known and has no effect"+didYouMean(p.nearestVariable(variable)))
		}
	}
	return warnings, errors.Join(errs...)
}

// noticeOverridden names a variable whose value loses against a flag or another variable.
func (p *parser) noticeOverridden(name, variable, value string) {
	if value == "" || !p.differs(name, value) {
		return
	}
	winner := p.sources[name]
	if winner == fromFlag {
		winner = "the flag --" + name
	}
	p.noticef("environment variable %s has no effect, because %s overrides it", variable, winner)
}

// misspelledVariables returns an error for each unknown WITAN_ variable that is a near miss of a known one. It runs after
// all sources were applied. Unknown ETCD_ variables only cause a warning, because etcd's clients share that prefix.
//
// The test is narrower than that of nearestVariable, because scripts, clients and Kubernetes set WITAN_ variables too.
func (p *parser) misspelledVariables() error {
	var errs []error
	for _, variable := range p.unknown {
		name, isWitans := strings.CutPrefix(variable, "WITAN_")
		if meant := p.nearMissOfVariable(letters(name)); isWitans && meant != "" {
			errs = append(errs, fmt.Errorf("environment variable %s would have no effect; correct it to %s, or unset it", variable, meant))
		}
	}
	return errors.Join(errs...)
}

// nearMissOfVariable returns the WITAN_ variable whose letters are closest to word, or "" if none is a near miss.
func (p *parser) nearMissOfVariable(word string) (meant string) {
	least := maxEdits + 1
	for _, spec := range p.known {
		if spec.section == "" || len(spec.variables()) == 0 {
			continue
		}
		names := []string{spec.name}
		// Many images take a path from NAME_FILE. If the setting has a value, that variable is a script's own.
		if spec.tag.Get("path") == "true" && p.sources[spec.name] == "" {
			names = append(names, spec.name+"-file")
		}
		for _, name := range names {
			if edits, near := misspells(word, letters(name)); near && edits < least {
				meant = spec.variables()[0]
				least = edits
			}
		}
	}
	return meant
}

// hasVariable reports whether a flag can be set by the variable.
func (p *parser) hasVariable(variable string) bool {
	return slices.ContainsFunc(p.known, func(spec flagSpec) bool { return slices.Contains(spec.variables(), variable) })
}

// nearestVariable returns the variable of which unknown is probably a misspelling, or "". It
// prefers a variable with the same prefix.
func (p *parser) nearestVariable(unknown string) string {
	prefix, rest, _ := strings.Cut(unknown, "_")
	var names []string
	for _, spec := range p.known {
		if len(spec.variables()) > 0 {
			names = append(names, spec.name)
		}
	}
	name := spelling.Nearest(rest, names)
	for _, spec := range p.known {
		if spec.name != name {
			continue
		}
		variables := spec.variables()
		if i := slices.IndexFunc(variables, func(v string) bool { return strings.HasPrefix(v, prefix+"_") }); i >= 0 {
			return variables[i]
		}
		return variables[0]
	}
	return ""
}

// ownVariables returns the ETCD_* and WITAN_* variables. The first one of an environment
// file may begin with its byte order mark.
func ownVariables(env []string) map[string]string {
	values := map[string]string{}
	for _, assignment := range env {
		name, value, _ := strings.Cut(strings.TrimPrefix(assignment, "\ufeff"), "=")
		if value == "\r" {
			value = ""
		}
		if strings.HasPrefix(name, "ETCD_") || strings.HasPrefix(name, "WITAN_") {
			values[name] = cmp.Or(value, values[name])
		}
	}
	dropCopyOfDefault(values)
	return values
}
