package config

import (
	"bytes"
	"flag"
	"io"
	"regexp"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/internal/util/agefile"
)

// WriteYAML writes the settings as a configuration file, each with its source in a comment. It
// omits hidden and ignored flags, and flags without a value.
func (c *Config) WriteYAML(w io.Writer) error {
	p := shownFlags(c)
	file := yaml.Node{Kind: yaml.MappingNode}
	section := ""
	for _, spec := range p.known {
		value := p.set.Lookup(spec.name).Value
		if spec.section == "" || !spec.inFile() || value.String() == "" && !c.IsSet(spec.name) {
			continue
		}
		key := yaml.Node{Kind: yaml.ScalarNode, Value: spec.name}
		if spec.section != section {
			section = spec.section
			key.HeadComment = section
		}
		node, err := yamlValue(value)
		if err != nil {
			return err
		}
		node.LineComment = c.source(spec.name)
		file.Content = append(file.Content, &key, node)
	}
	b, err := yaml.Marshal(&file)
	if err != nil {
		return err
	}
	// Put an empty line before each heading. No other comment starts a line.
	_, err = w.Write(bytes.ReplaceAll(b, []byte("\n# "), []byte("\n\n# ")))
	return err
}

// urlPassword finds the password in a URL, such as that of --discovery-proxy.
var urlPassword = regexp.MustCompile(`(^[^:/@]*|//[^:/@]*):[^/]*@`)

// MaskPassword prepares a value for output. It also hides a private key.
func MaskPassword(value string) string {
	if agefile.HoldsPrivateKey(value) {
		return "xxxxx"
	}
	return urlPassword.ReplaceAllString(value, "$1:xxxxx@")
}

// yamlValue returns a flag's value with the type it has in YAML. Lists are
// text with commas, as etcd takes them. Passwords are masked.
func yamlValue(v flag.Value) (*yaml.Node, error) {
	var value any = v.String()
	if g, ok := v.(flag.Getter); ok {
		if _, isTime := g.Get().(time.Duration); !isTime {
			value = g.Get()
		}
	}
	if text, ok := value.(string); ok {
		value = MaskPassword(text)
	}
	var node yaml.Node
	return &node, node.Encode(value)
}

// source describes where the value of a flag comes from.
func (c *Config) source(name string) string {
	switch by := c.sources[name]; {
	case name == "log-level" && c.Debug:
		return "debug"
	case by != "":
		return by
	case name == "data-dir":
		return "default, from name"
	case name == "initial-cluster":
		return "default, this member alone"
	}
	return "default"
}
