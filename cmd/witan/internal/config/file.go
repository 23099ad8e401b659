package config

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// configFile reads a configuration file: YAML or JSON, with flag names as keys. A null value leaves
// the setting unchanged, as in etcd's sample file.
type configFile struct {
	parser   *parser
	path     string
	lines    map[string]int // line number by flag name
	warnings []string
	errs     []error
}

// applyFile sets the flags that are not yet set from the file. It reports all errors with their
// line numbers, and warns of settings that a variable overrides.
func (p *parser) applyFile(path string) (warnings []string, err error) {
	f := &configFile{parser: p, path: path, lines: map[string]int{}}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.origin(), err)
	}
	root, err := f.parse(text)
	if root != nil {
		f.settings(root)
		err = errors.Join(f.errs...)
	}
	if err != nil && strings.EqualFold(filepath.Ext(path), ".json") {
		err = cmp.Or(f.jsonError(text), err) // what YAML makes of broken JSON misleads
	}
	return f.warnings, err
}

// jsonError returns the first syntax error of text as JSON, or nil.
func (f *configFile) jsonError(text []byte) error {
	text, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), text) // what cannot be decoded is a syntax error
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(any)))
	if !ok {
		return nil
	}
	return fmt.Errorf("%s:%d: this is not JSON: %w", f.path, 1+bytes.Count(text[:max(syntax.Offset-1, 0)], []byte("\n")), syntax)
}

// parse returns the top-level mapping of the file, or nil if the file is empty.
func (f *configFile) parse(text []byte) (*yaml.Node, error) {
	var document, second yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(text))
	if err := dec.Decode(&document); errors.Is(err, io.EOF) {
		return nil, nil //nolint:nilnil // the file is empty
	} else if err != nil {
		return nil, f.syntaxError(err)
	}
	if err := dec.Decode(&second); err == nil {
		return nil, fmt.Errorf("%s:%d: there is a second document; a configuration file has one", f.path, second.Line)
	} else if !errors.Is(err, io.EOF) {
		return nil, f.syntaxError(err)
	}
	root := document.Content[0]
	if isNull(root) {
		return nil, nil //nolint:nilnil // the file is empty
	}
	if root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s:%d: there are no settings; write NAME: VALUE, one a line", f.path, root.Line)
	}
	return root, nil
}

// syntaxError adds the path and line number to an error of the YAML parser.
func (f *configFile) syntaxError(err error) error {
	var at *yaml.LoadError
	if errors.As(err, &at) {
		return fmt.Errorf("%s:%d: this is not YAML: %s", f.path, at.Mark.Line, at.Message)
	}
	return fmt.Errorf("%s: %w", f.path, err)
}

// origin returns the flag or variable that named the file.
func (f *configFile) origin() string {
	if by := f.parser.sources["config-file"]; by != fromFlag {
		return by
	}
	return "--config-file"
}

// settings applies the top-level keys.
func (f *configFile) settings(root *yaml.Node) {
	blocks := f.parser.blocks()
	known := slices.Sorted(maps.Keys(blocks))
	for _, spec := range f.parser.known {
		if spec.inFile() && spec.warning == "" {
			known = append(known, spec.name)
		}
	}
	for key, value := range entries(root) {
		switch spec, ok := f.parser.lookupOrAccept(key.Value); {
		case blocks[key.Value] != nil:
			f.block(key.Value, blocks[key.Value], value)
		case key.Value == "config-file" || ok && spec.isAction():
			f.errorf(key, "%s cannot be set in a file", key.Value)
		case !ok:
			f.errorf(key, "no setting is called %q%s", key.Value, didYouMean(nearest(key.Value, known)))
		default:
			f.setting(spec, key, value)
		}
	}
}

// block applies a nested block of TLS settings. flags maps its keys to flag names.
func (f *configFile) block(name string, flags map[string]string, block *yaml.Node) {
	if isNull(block) {
		return
	}
	if block.Kind != yaml.MappingNode {
		f.errorf(block, "%s is a block of settings; write them below it, one a line", name)
		return
	}
	for key, value := range entries(block) {
		// etcd's sample of 3.3 has peer-client-cert-auth in the block of peers.
		flag := flags[strings.TrimPrefix(key.Value, "peer-")]
		spec, ok := f.parser.lookupOrAccept(flag)
		if flag == "" || !ok {
			f.errorf(key, "no setting of %s is called %q%s", name, key.Value, didYouMean(nearest(key.Value, slices.Sorted(maps.Keys(flags)))))
			continue
		}
		f.setting(spec, key, value)
	}
}

// setting applies one entry.
func (f *configFile) setting(spec flagSpec, key, value *yaml.Node) {
	if first, ok := f.lines[spec.name]; ok {
		f.errorf(key, "%s is set twice; the first time in line %d", key.Value, first)
		return
	}
	f.lines[spec.name] = key.Line
	if isNull(value) {
		return
	}
	text, err := f.text(spec, value)
	at := fmt.Sprintf("%s:%d", f.path, key.Line)
	if err == nil {
		f.warnIfOverridden(spec.name, text, at)
		err = f.parser.apply(spec.name, text, at)
	}
	if err != nil {
		f.errorf(key, "%s: %w", key.Value, err)
	}
}

// warnIfOverridden warns if a variable overrides the file with a different value. In etcd the file
// wins, so the variable may be left over from an older setup.
func (f *configFile) warnIfOverridden(name, text, at string) {
	by := f.parser.sources[name]
	if by == "" || by == fromFlag {
		return
	}
	var other Config
	p := newParser(&other)
	if _, ok := p.lookupOrAccept(name); !ok || p.set.Set(name, text) != nil {
		return
	}
	won, lost := f.parser.set.Lookup(name).Value.String(), p.set.Lookup(name).Value.String()
	if won != lost {
		f.warnings = append(f.warnings, fmt.Sprintf("environment variable %s: %q wins over %q of %s; unset it if the file should decide",
			by, maskPassword(won), maskPassword(lost), at))
	}
}

// text returns a value in the syntax of the command line.
func (f *configFile) text(spec flagSpec, value *yaml.Node) (string, error) {
	switch {
	case value.Kind == yaml.ScalarNode:
		return scalarText(spec, value), nil
	case value.Kind != yaml.SequenceNode:
		return "", errors.New("there is a block of settings where a value should be")
	case !f.parser.takesList(spec):
		return "", errors.New("there is a list where a single value should be")
	}
	var items []string
	for _, item := range value.Content {
		item = resolveAlias(item)
		if item.Kind != yaml.ScalarNode || isNull(item) {
			return "", fmt.Errorf("the item in line %d is not a single value", item.Line)
		}
		items = append(items, item.Value)
	}
	return strings.Join(items, ","), nil
}

func (f *configFile) errorf(at *yaml.Node, format string, args ...any) {
	f.errs = append(f.errs, fmt.Errorf("%s:%d: "+format, append([]any{f.path, at.Line}, args...)...))
}

// blocks returns the blocks that a file may contain. Each maps its keys to the names of flags.
func (p *parser) blocks() map[string]map[string]string {
	blocks := map[string]map[string]string{}
	for _, spec := range p.known {
		if key := spec.tag.Get("key"); key != "" {
			if blocks[spec.block] == nil {
				blocks[spec.block] = map[string]string{}
			}
			blocks[spec.block][key] = spec.name
		}
	}
	return blocks
}
