package render

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

	"github.com/BurntSushi/toml"
	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// resource is one template with its destination. The fields are confd's.
type resource struct {
	Src    string   `toml:"src" yaml:"src"`
	Dest   string   `toml:"dest" yaml:"dest"`
	Prefix string   `toml:"prefix" yaml:"prefix"`
	Keys   []string `toml:"keys" yaml:"keys"`
	Mode   string   `toml:"mode" yaml:"mode"`
	Owner  string   `toml:"owner" yaml:"owner"`
	Group  string   `toml:"group" yaml:"group"`
	UID    *int     `toml:"uid" yaml:"uid"`
	GID    *int     `toml:"gid" yaml:"gid"`
	Check  string   `toml:"check_cmd" yaml:"check_cmd"`
	Reload string   `toml:"reload_cmd" yaml:"reload_cmd"`
}

// pongoCall matches a call of a key function in remco's syntax, which a Go template would copy to the file or reject obscurely.
var pongoCall = regexp.MustCompile(`{[{%][^{}"]*\b(exists|getv?s?|getallkvs|ls|lsdir)\(`)

// noData is the dot of a template. With nil, {{.db_host}} of early confd would put "<no value>" into the file.
type noData struct{}

// parse reads the template. It is read for each rendering, so an edit needs no restart.
func (r resource) parse(ctx context.Context, values map[string]string) (*template.Template, error) {
	source, err := cli.ReadTextFile(r.Src)
	if err != nil {
		return nil, err
	}
	t, err := template.New(filepath.Base(r.Src)).Funcs(generalFuncs()).Funcs(dnsFuncs(ctx)).Funcs(keyFuncs(values)).Parse(source)
	if call := pongoCall.FindString(source); call != "" && (err != nil || !strings.Contains(source, "{{")) {
		return nil, fmt.Errorf("%s: %q is remco's syntax; docs/templates.md says how to convert it", r.Src, call)
	}
	return t, err
}

func (r resource) render(ctx context.Context, values map[string]string) ([]byte, error) {
	t, err := r.parse(ctx, values)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	if err = t.Execute(&out, noData{}); err != nil && strings.Contains(err.Error(), fmt.Sprintf("%T", noData{})) {
		err = fmt.Errorf(`%w; keys are read with functions, such as {{getv "/db/host"}}`, err)
	}
	return out.Bytes(), err
}

// resolve makes the paths of a resource from a file relative to the given directories.
func (r *resource) resolve(srcDir, destDir string) error {
	if r.Src == "" || r.Dest == "" {
		return errors.New("each template needs src and dest")
	}
	if !filepath.IsAbs(r.Src) {
		r.Src = filepath.Join(srcDir, r.Src)
	}
	if !filepath.IsAbs(r.Dest) {
		r.Dest = filepath.Join(destDir, r.Dest)
	}
	return nil
}

// loadConfig reads a TOML or YAML file with a list of templates.
func loadConfig(name string) ([]resource, error) {
	source, err := cli.ReadTextFile(name)
	if err != nil {
		return nil, err
	}
	var config struct {
		Templates []resource `toml:"templates" yaml:"templates"`
	}
	if strings.EqualFold(filepath.Ext(name), ".toml") {
		var meta toml.MetaData
		if meta, err = toml.Decode(source, &config); err == nil && len(meta.Undecoded()) > 0 {
			err = fmt.Errorf("unknown field %s; use [[templates]] with confd's fields, or --confdir for confd's files", meta.Undecoded()[0])
		}
	} else {
		decoder := yaml.NewDecoder(strings.NewReader(source))
		decoder.KnownFields(true)
		if err = decoder.Decode(&config); errors.Is(err, io.EOF) {
			return nil, nil
		}
	}
	for i := 0; err == nil && i < len(config.Templates); i++ {
		err = config.Templates[i].resolve(filepath.Dir(name), filepath.Dir(name))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return config.Templates, nil
}

// loadConfdir reads the resource files below dir/conf.d. Unknown fields are no error, as in confd.
func loadConfdir(dir string, warnf func(string, ...any)) (all []resource, _ error) {
	// The final slash follows a symbolic link.
	err := filepath.WalkDir(filepath.Join(dir, "conf.d")+"/", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name()[0] == '.' {
			return fs.SkipDir // a Kubernetes volume has each file there a second time
		}
		if err != nil || filepath.Ext(name) != ".toml" {
			return err
		}
		source, err := cli.ReadTextFile(name)
		if err != nil {
			return err
		}
		var file struct{ Template resource }
		meta, err := toml.Decode(source, &file)
		if err == nil {
			err = file.Template.resolve(filepath.Join(dir, "templates"), ".")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, field := range meta.Undecoded() {
			warnf("%s: the unknown field %s is ignored", name, field)
		}
		all = append(all, file.Template)
		return nil
	})
	return all, err
}
