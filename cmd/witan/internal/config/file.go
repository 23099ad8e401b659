package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// configFile reads a configuration file: YAML or JSON, with flag names and fileKeys as keys. A null
// value leaves the setting unchanged, as in etcd's sample file.
type configFile struct {
	parser   *parser
	path     string
	entries  []fileEntry // one for each setting
	warnings []string
	errs     []error
}

// fileCache holds the files that have been read, because a pipe such as /dev/stdin can be read only once.
type fileCache map[string][]byte

func (files fileCache) read(path string) ([]byte, error) {
	if text, ok := files[path]; ok {
		return text, nil
	}
	text, err := os.ReadFile(path)
	if err == nil {
		files[path] = text
	}
	return text, err
}

// applyFile sets the flags that are not yet set from the file. It reports all errors with their
// line numbers, and warns of settings that a variable overrides.
func (p *parser) applyFile(path string) (warnings []string, err error) {
	f := &configFile{parser: p, path: path}
	text, err := p.files.read(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.origin(), err)
	}
	root, err := f.parse(text)
	if root != nil {
		f.collectTop(root)
		for _, e := range f.entries {
			f.apply(e)
		}
		err = errors.Join(f.errs...)
	}
	if (err != nil || len(f.warnings) > 0) && strings.EqualFold(filepath.Ext(path), ".json") {
		// What YAML makes of broken JSON misleads.
		if notJSON := f.jsonError(text); notJSON != nil && err != nil {
			err = notJSON
		} else if notJSON != nil {
			f.warnings = append(f.warnings, notJSON.Error())
		}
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
	var document yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(text))
	if err := dec.Decode(&document); errors.Is(err, io.EOF) {
		return nil, nil //nolint:nilnil // the file is empty
	} else if err != nil {
		return nil, f.syntaxError(err)
	}
	if err := f.checkRestIsEmpty(dec); err != nil {
		return nil, err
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

// checkRestIsEmpty returns an error if more than empty documents follow the first document. etcd ignores their settings.
func (f *configFile) checkRestIsEmpty(dec *yaml.Decoder) error {
	for {
		var next yaml.Node
		if err := dec.Decode(&next); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return f.syntaxError(err)
		}
		root := next.Content[0]
		isEmptyMapping := root.Kind == yaml.MappingNode && len(root.Content) == 0
		if !isNull(root) && !isEmptyMapping {
			return fmt.Errorf("%s:%d: a second document begins here, and its settings would have no effect; remove the line ---", f.path, next.Line)
		}
	}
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

// apply sets the flag of an entry.
func (f *configFile) apply(e fileEntry) {
	text, err := f.text(e.spec, e.value)
	at := fmt.Sprintf("%s:%d", f.path, e.key.Line)
	if err == nil {
		f.warnIfOverridden(e.spec.setting(), text, at)
		err = f.parser.apply(e.spec.setting(), text, at)
	}
	if err != nil {
		f.errorf(e.key, "%s: %w", e.key.Value, err)
	}
	if d, ok := nanoseconds(e.spec, e.value); ok && d > 0 && d < time.Millisecond {
		f.warnf(e.key, "%s is %v, because a number counts nanoseconds; for seconds, write %ds", e.key.Value, d, int64(d))
	}
}

// warnIfOverridden warns if a flag or variable overrides the file with a different value. In etcd the file
// wins, so the variable may be left over from an older setup.
func (f *configFile) warnIfOverridden(name, text, at string) {
	by := f.parser.sources[name]
	switch {
	case by == "" || !f.parser.differs(name, text):
	case by == fromFlag:
		f.parser.noticef("%s: %s has no effect, because the flag --%[2]s overrides it", at, name)
	default:
		f.warnings = append(f.warnings, fmt.Sprintf("environment variable %s: %q wins over %q of %s; unset it if the file should decide",
			by, MaskPassword(f.parser.set.Lookup(name).Value.String()), MaskPassword(text), at))
	}
}

// text returns a value in the syntax of the command line.
func (f *configFile) text(spec flagSpec, value *yaml.Node) (string, error) {
	switch {
	case value.Kind == yaml.ScalarNode:
		return scalarText(spec, value), nil
	case spec.warning != "" && !isPlainList(value):
		return "…", nil // an ignored flag takes anything, and this is not its default
	case value.Kind != yaml.SequenceNode:
		return "", errors.New("there is a block of settings where a value should be")
	case !f.parser.takesList(spec):
		return "", errors.New("there is a list where a single value should be")
	}
	var items []string
	for _, item := range value.Content {
		item = resolveAlias(item)
		switch {
		case item.Kind == yaml.MappingNode && strings.HasSuffix(spec.name, "-urls"):
			items = append(items, urlText(item))
		case isPlain(item):
			items = append(items, item.Value)
		default:
			return "", fmt.Errorf("the item in line %d is not a single value", item.Line)
		}
	}
	return strings.Join(items, ","), nil
}

func (f *configFile) errorf(at *yaml.Node, format string, args ...any) {
	f.errs = append(f.errs, fmt.Errorf("%s:%d: "+format, append([]any{f.path, at.Line}, args...)...))
}

func (f *configFile) warnf(at *yaml.Node, format string, args ...any) {
	f.warnings = append(f.warnings, fmt.Sprintf("%s:%d: ", f.path, at.Line)+fmt.Sprintf(format, args...))
}
