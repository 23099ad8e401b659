package render

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// config is the file of --config, or one document of it.
type config struct {
	Templates []resource `toml:"templates" yaml:"templates"`
}

// loadConfig reads a TOML, YAML or JSON file with a list of templates.
func loadConfig(name string) ([]resource, error) {
	source, err := cli.ReadTextFile(name)
	if err != nil {
		return nil, err
	}
	resources, err := parseConfig(source, strings.ToLower(filepath.Ext(name)))
	for i := 0; err == nil && i < len(resources); i++ {
		err = resources[i].resolve(filepath.Dir(name), filepath.Dir(name))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return resources, nil
}

func parseConfig(source, extension string) (all []resource, _ error) {
	switch extension {
	case ".toml":
		var c config
		unknown, err := decodeTOML(source, &c)
		if len(unknown) > 0 {
			err = fmt.Errorf("unknown field %s; use [[templates]] with confd's fields, or --confdir for confd's files", unknown[0])
		}
		return c.Templates, err
	case ".json": // YAML would take a comment for a part of the next value
		if e, invalid := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(source), new(any))); invalid {
			return nil, fmt.Errorf("line %d: %w", 1+strings.Count(source[:max(e.Offset-1, 0)], "\n"), e)
		}
		source = strings.ReplaceAll(source, "\n\t", "\n ") // YAML allows no tab at the start of a line
	}
	decoder := yaml.NewDecoder(strings.NewReader(source))
	decoder.KnownFields(true)
	for {
		var c config
		if err := decoder.Decode(&c); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		all = append(all, c.Templates...)
	}
}
