package config

import (
	"cmp"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// section is the type of a blank field that starts a section of the flag table. Its tags apply to
// the flags that follow:
//
//	title  the heading in --help; consecutive sections may share one
//	env    the prefixes of the environment variables, highest precedence first
//	block  the block of the configuration file that can also hold these flags (docs/internals/v2-contract.md §5.1)
//
// A section without env holds actions such as --version, which only the command line can set.
type section struct{}

// flagSpec is one row of the flag table, or an ignored flag of etcd that the user has set.
type flagSpec struct {
	name        string
	aliasOf     string            // for an alias: the flag's main name
	field       any               // pointer to the field of Config; nil for an ignored flag
	tag         reflect.StructTag // of that field
	section     string            // heading in --help; "" for a hidden flag
	envPrefixes []string
	block       string
	warning     string // for an ignored flag: the line to log
}

// specsOf returns the flags that the struct v declares, including those of nested structs, by
// section and in the order of declaration. v must be addressable.
func specsOf(v reflect.Value) (sections [][]flagSpec) {
	var sectionTag reflect.StructTag
	for i := range v.NumField() {
		switch f := v.Type().Field(i); {
		case f.Type == reflect.TypeFor[section]():
			sectionTag = f.Tag
			sections = append(sections, nil)
		case f.Type.Kind() == reflect.Struct:
			sections = append(sections, specsOf(v.Field(i))...)
		case f.Tag.Get("flag") != "":
			spec := flagSpec{
				name: f.Tag.Get("flag"), field: v.Field(i).Addr().Interface(), tag: f.Tag,
				envPrefixes: strings.Fields(sectionTag.Get("env")), block: sectionTag.Get("block"),
			}
			if f.Tag.Get("help") != "" {
				spec.section = sectionTag.Get("title")
			}
			sections[len(sections)-1] = append(sections[len(sections)-1], spec)
		}
	}
	return sections
}

// specs returns the flags of c. The visible ones come first, in the order of --help: by section,
// then by name. Hidden flags and aliases follow.
func (c *Config) specs() []flagSpec {
	var visible, hidden []flagSpec
	for _, specs := range specsOf(reflect.ValueOf(c).Elem()) {
		start := len(visible)
		for _, spec := range specs {
			if spec.section != "" {
				visible = append(visible, spec)
			} else {
				hidden = append(hidden, spec)
			}
			if alias := spec.tag.Get("alias"); alias != "" {
				hidden = append(hidden, flagSpec{name: alias, aliasOf: spec.name, field: spec.field, envPrefixes: spec.envPrefixes})
			}
		}
		slices.SortFunc(visible[start:], func(a, b flagSpec) int { return strings.Compare(a.name, b.name) })
	}
	return append(visible, hidden...)
}

// define adds the flag to s. The field keeps its value.
func (spec flagSpec) define(s *flag.FlagSet) {
	switch p := spec.field.(type) {
	case *string:
		s.StringVar(p, spec.name, *p, "")
	case *bool:
		s.BoolVar(p, spec.name, *p, "")
	case *int:
		s.IntVar(p, spec.name, *p, "")
	case *uint:
		s.UintVar(p, spec.name, *p, "")
	case *uint64:
		s.Uint64Var(p, spec.name, *p, "")
	case *float64:
		s.Float64Var(p, spec.name, *p, "")
	case *time.Duration:
		s.Var((*duration)(p), spec.name, "")
	case *List:
		if spec.isEtcds() {
			s.Var(p, spec.name, "")
		} else {
			s.Var(Adding{p}, spec.name, "")
		}
	case flag.Value:
		s.Var(p, spec.name, "")
	default:
		panic(fmt.Sprintf("flag --%s has the unsupported type %T", spec.name, p))
	}
}

// setting returns the name under which the flag's source is recorded. An alias shares it with the
// main name, so that the order of precedence holds between the two.
func (spec flagSpec) setting() string { return cmp.Or(spec.aliasOf, spec.name) }

// isEtcds reports whether the flag is in a section of etcd's settings.
func (spec flagSpec) isEtcds() bool { return slices.Contains(spec.envPrefixes, "ETCD") }

// needsText reports whether the flag has a default and an empty text is not a valid value.
func (spec flagSpec) needsText() bool {
	_, isList := spec.field.(*List)
	rules := spec.tag.Get("validate")
	return spec.tag.Get("default") != "" && (isList || strings.HasPrefix(rules, "required") || strings.HasPrefix(rules, "oneof"))
}

// isAction reports whether the flag asks for output, like --version, and is not a setting.
func (spec flagSpec) isAction() bool { return len(spec.envPrefixes) == 0 }

// inFile reports whether the flag can be set in a configuration file.
func (spec flagSpec) inFile() bool { return !spec.isAction() && spec.name != "config-file" }

// holdsPath reports whether a valid value of the flag can contain "//" or "#" inside a word. Names,
// numbers and URLs without a path cannot.
func (spec flagSpec) holdsPath() bool {
	return strings.HasSuffix(spec.name, "-dir") || strings.HasSuffix(spec.name, "-file") || spec.tag.Get("path") == "true"
}

// variables returns the environment variables of the flag, highest precedence first.
func (spec flagSpec) variables() []string {
	if spec.tag.Get("variable") == "none" {
		return nil
	}
	var variables []string
	for _, prefix := range spec.envPrefixes {
		variables = append(variables, prefix+"_"+strings.ToUpper(strings.ReplaceAll(spec.name, "-", "_")))
	}
	return variables
}

// defaults returns a Config in which every flag has its default.
func defaults() Config {
	var c Config
	p := newParser(&c)
	for _, spec := range p.known {
		if value, ok := spec.tag.Lookup("default"); ok {
			if err := p.set.Set(spec.name, value); err != nil {
				panic(fmt.Sprintf("default of flag --%s: %v", spec.name, err))
			}
		}
	}
	return c
}

// FlagDoc describes a flag for --help and the manual page.
type FlagDoc struct {
	Name      string // without dashes
	Section   string
	Help      string   // including the default
	Variables []string // highest precedence first
}

// FlagDocs returns the flags that are not hidden, in the order of --help.
func FlagDocs() []FlagDoc {
	c := defaults()
	p := shownFlags(&c)
	var docs []FlagDoc
	for _, spec := range p.known {
		if spec.section == "" {
			continue
		}
		help := spec.tag.Get("help")
		if value := p.set.Lookup(spec.name).DefValue; value != "" && value != "false" {
			help += " (default " + value + ")"
		}
		docs = append(docs, FlagDoc{Name: spec.name, Section: spec.section, Help: help, Variables: spec.variables()})
	}
	return docs
}
