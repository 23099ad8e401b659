package treefile

import (
	"regexp"
	"strings"
)

const (
	// maxComparedNodes keeps large files from paying for warnOfConflicts. They do not fit into an environment.
	maxComparedNodes = 50_000
	// maxConflictWarnings is low, because a file with many conflicts is probably not meant for env.
	maxConflictWarnings = 5
)

// notInName matches what a shell does not accept in the name of a variable, and lower case.
var notInName = regexp.MustCompile(`[^A-Z0-9_]`)

// VariableName returns the variable that witanctl env makes of a relative key, which must not be empty.
func VariableName(key string) string {
	name := notInName.ReplaceAllString(strings.ToUpper(key), "_")
	if '0' <= name[0] && name[0] <= '9' {
		return "_" + name
	}
	return name
}

// warnOfConflicts names the keys that would give one variable different values.
func (l *loader) warnOfConflicts(t *Tree) {
	if t.Len() > maxComparedNodes {
		return
	}
	first := map[string]int{} // positions in t, by variable
	conflicts := 0
	for i := range t.Len() {
		n := t.At(i)
		key := strings.TrimPrefix(n.Key, "/")
		hidden := t.Layout == V2 && strings.Contains(n.Key, "/_")
		if n.Dir || hidden || key == "" {
			continue
		}
		name := VariableName(key)
		position, taken := first[name]
		if !taken {
			first[name] = i
			continue
		}
		other := t.At(position)
		if other.Value == n.Value {
			continue
		}
		conflicts++
		if conflicts > maxConflictWarnings {
			l.unlisted++
			continue
		}
		l.warnf("env will refuse these keys, because both %q and %q become %s and their values differ; remove one", strings.TrimPrefix(other.Key, "/"), key, name)
	}
}
