package config

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// CorruptCheck says when a member compares its data with the others. cluster.Config explains the values.
//
// etcd's flags for it are not in the flag table. Releases that ignored them have accepted any value or none, so
// they are parsed as ignored flags, and keep that warning unless their value is understood.
type CorruptCheck struct {
	Interval  time.Duration
	SkipStart bool
}

// corruptCheckFlags is how --help and --print-config show a CorruptCheck, whichever of etcd's flags have set it.
type corruptCheckFlags struct {
	_ section `title:"Comparison of the members' data" env:"WITAN ETCD"`

	Interval string `flag:"corrupt-check-time" help:"how often the members compare their data to detect corruption; 0 disables the check (default 1m)"`
	AtStart  bool   `flag:"initial-corrupt-check" help:"compare this member's data with the others' before serving; the same as etcd's feature gate InitialCorruptCheck"`
}

// shownFlags returns the flags of c for output, which include corruptCheckFlags.
func shownFlags(c *Config) *parser {
	shown := corruptCheckFlags{AtStart: !c.CorruptCheck.SkipStart}
	if every := c.CorruptCheck.Interval; every != 0 {
		shown.Interval = max(every, 0).String()
	}
	p, specs := newParser(c), specsOf(reflect.ValueOf(&shown).Elem())[0]
	for _, spec := range specs {
		spec.define(p.set)
	}
	p.known = slices.Insert(p.known, slices.IndexFunc(p.known, func(spec flagSpec) bool { return !spec.inFile() }), specs...)
	return p
}

// acceptCorruptCheck lets WITAN_ variables set those flags too. It runs after the command line is read.
func (p *parser) acceptCorruptCheck() {
	for _, name := range []string{"corrupt-check-time", "initial-corrupt-check", "compact-hash-check-time", "feature-gates"} {
		p.lookupOrAccept(name)
	}
}

// corruptCheck reads the flags. etcd has two periodic checks, of which the more frequent counts here.
func (p *parser) corruptCheck() CorruptCheck {
	atStart, compact, every, compactEvery := true, false, time.Duration(-1), time.Duration(0)
	p.obey("initial-corrupt-check", readBool(&atStart))
	p.obey("compact-hash-check-enabled", readBool(&compact))
	p.obey("feature-gates", readGates(map[string]*bool{"InitialCorruptCheck": &atStart, "CompactHashCheck": &compact}))
	p.obey("corrupt-check-time", readInterval(&every))
	p.obey("compact-hash-check-time", readInterval(&compactEvery))

	c := CorruptCheck{Interval: max(every, 0), SkipStart: !atStart}
	if gates := p.set.Lookup("feature-gates").Value.String(); strings.Contains(gates, "InitialCorruptCheck") {
		p.sources["initial-corrupt-check"] = p.sources["feature-gates"]
	}
	if compact {
		p.sources["corrupt-check-time"] = cmp.Or(p.sources["corrupt-check-time"], p.sources["compact-hash-check-enabled"], p.sources["feature-gates"])
		compactEvery = cmp.Or(compactEvery, time.Minute)
		c.Interval = min(cmp.Or(c.Interval, compactEvery), compactEvery)
	} else if every == 0 {
		c.Interval = -1
	}
	return c
}

// obey passes the values of a flag and of its experimental form to read, the winning value last. It drops the
// warning for a value that read understands, and records the winner's source under name.
func (p *parser) obey(name string, read func(string) bool) {
	names := []string{"experimental-" + name, name}
	if p.sources[names[0]] == fromFlag && p.sources[name] != fromFlag {
		slices.Reverse(names)
	}
	source := ""
	for _, name := range names {
		i := slices.IndexFunc(p.known, func(spec flagSpec) bool { return spec.name == name })
		if i >= 0 && read(p.set.Lookup(name).Value.String()) {
			p.known[i].warning, source = "", p.sources[name]
		}
	}
	p.sources[name] = cmp.Or(source, p.sources[name])
}

func readBool(into *bool) func(string) bool {
	return func(text string) bool {
		on, err := strconv.ParseBool(text)
		if err == nil {
			*into = on
		}
		return err == nil
	}
}

// readGates reads NAME=BOOL,NAME=BOOL. It sets the gates that it knows, even beside others.
func readGates(gates map[string]*bool) func(string) bool {
	return func(text string) bool {
		all := true
		for gate := range strings.SplitSeq(strings.ReplaceAll(text, " ", ""), ",") {
			name, value, _ := strings.Cut(gate, "=")
			all = gates[name] != nil && readBool(gates[name])(value) && all
		}
		return all
	}
}

// readInterval also takes nanoseconds, as etcd's file has them, unless they are so few that another unit was meant.
func readInterval(into *time.Duration) func(string) bool {
	return func(text string) bool {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= int64(time.Millisecond) {
			text += "ns"
		}
		var d duration
		if d.Set(text) != nil || d < 0 {
			return false
		}
		*into = time.Duration(d)
		return true
	}
}
