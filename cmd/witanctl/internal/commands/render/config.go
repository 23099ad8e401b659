package render

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/configfile"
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
	documents, err := configfile.Decode[config](source, extension)
	if errors.Is(err, configfile.ErrUnknownField) {
		err = fmt.Errorf("%w; use [[templates]] with confd's fields, or --confdir for confd's files", err)
	}
	for _, c := range documents {
		all = append(all, c.Templates...)
	}
	return all, err
}
