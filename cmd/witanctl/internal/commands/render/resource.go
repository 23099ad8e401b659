package render

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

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

	confd bool // it is from confd's directory, and gets confd's behavior where that differs

	scope     *scope          // for one rendering; may be nil
	published *publishedFuncs // for one rendering; may be nil
	lastPools pools           // shared by all renderings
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
	t, err := template.New(filepath.Base(r.Src)).Funcs(generalFuncs()).Funcs(dnsFuncs(ctx)).Funcs(r.keyFuncs(values)).Parse(source)
	if call := pongoCall.FindString(source); call != "" && (err != nil || !strings.Contains(source, "{{")) {
		return nil, fmt.Errorf("%s: %q is remco's syntax; docs/templates.md says how to convert it", r.Src, call)
	}
	return t, err
}

// readsKeys reports whether a template that parses calls a function that reads keys.
func (r resource) readsKeys(ctx context.Context) bool {
	source, _ := cli.ReadTextFile(r.Src)
	_, err := template.New("").Funcs(generalFuncs()).Funcs(dnsFuncs(ctx)).Parse(source)
	return err != nil
}

func (r resource) render(ctx context.Context, values map[string]string) ([]byte, error) {
	t, err := r.parse(ctx, values)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	switch err := t.Execute(&out, noData{}); {
	case err == nil:
		return out.Bytes(), nil
	case strings.Contains(err.Error(), fmt.Sprintf("%T", noData{})):
		return nil, fmt.Errorf(`%w; keys are read with functions, such as {{getv "/db/host"}}`, err)
	default:
		return nil, redactExecError(err)
	}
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
