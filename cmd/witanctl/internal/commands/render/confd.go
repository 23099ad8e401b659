package render

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/configfile"
)

// confdSettings is confd.toml, without the fields of other backends.
type confdSettings struct {
	Confdir  string `toml:"confdir"`
	Prefix   string `toml:"prefix"` // replaces that of each resource
	Noop     bool   `toml:"noop"`
	OneTime  bool   `toml:"onetime"`
	SyncOnly bool   `toml:"sync-only"` // run neither check_cmd nor reload_cmd
	Watch    bool   `toml:"watch"`
	Interval int    `toml:"interval"`  // seconds; unused with Watch
	LogLevel string `toml:"log-level"` // accepted; there is only one level

	Backend      string   `toml:"backend"`
	Nodes        []string `toml:"nodes"`
	SRVDomain    string   `toml:"srv_domain"`
	SRVRecord    string   `toml:"srv_record"`
	Scheme       string   `toml:"scheme"` // of the nodes found in DNS
	ClientCAKeys string   `toml:"client_cakeys"`
	ClientCert   string   `toml:"client_cert"`
	ClientKey    string   `toml:"client_key"`
	BasicAuth    bool     `toml:"basic_auth"`
	Username     string   `toml:"username"`
	Password     string   `toml:"password"`

	file string
}

type warnFunc = func(format string, args ...any)

// loadConfdSettings reads dir/confd.toml, which need not exist.
func loadConfdSettings(dir string, warnf warnFunc) (confdSettings, error) {
	s := confdSettings{file: filepath.Join(dir, "confd.toml")}
	if err := decodeConfdFile(s.file, &s, warnf); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return s, err
	}
	if s.Confdir == "" || fileExists(filepath.Join(dir, "conf.d")) {
		s.Confdir = dir
	}
	return s, nil
}

// decodeConfdFile reads one of confd's TOML files. An unknown field is no error, as in confd.
func decodeConfdFile(name string, into any, warnf warnFunc) error {
	source, err := cli.ReadTextFile(name)
	if err != nil {
		return err
	}
	unknown, err := configfile.DecodeTOML(source, into)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, field := range unknown {
		warnf("%s: the unknown field %s is ignored", name, field)
	}
	return nil
}

// resources reads the files below conf.d.
func (s confdSettings) resources(warnf warnFunc) (all []resource, _ error) {
	templates := filepath.Join(s.Confdir, "templates")
	// The final slash follows a symbolic link.
	err := filepath.WalkDir(filepath.Join(s.Confdir, "conf.d")+"/", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name()[0] == '.' {
			return fs.SkipDir // a Kubernetes volume has each file there a second time
		}
		if err != nil || entry.IsDir() || filepath.Ext(name) != ".toml" {
			return err
		}
		var file struct{ Template resource }
		if err := decodeConfdFile(name, &file, warnf); err != nil {
			return err
		}
		r := file.Template
		if below := filepath.Join(templates, r.Src); filepath.IsAbs(r.Src) && fileExists(below) {
			r.Src = "." + r.Src // confd has no absolute src
		}
		if err := r.resolve(templates, "."); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		r.Prefix, r.confd = cmp.Or(s.Prefix, r.Prefix), true
		if s.SyncOnly {
			r.Check, r.Reload = "", ""
		}
		all = append(all, r)
		return nil
	})
	return all, err
}

// lookupSRVFunc is the signature of net.Resolver.LookupSRV.
type lookupSRVFunc = func(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)

// connect fills in the parts of a connection that no flag or variable has set.
func (s confdSettings) connect(ctx context.Context, c *cli.Connection, lookup lookupSRVFunc, warnf warnFunc) (err error) {
	backend := cmp.Or(s.Backend, "etcd")
	if !slices.Contains([]string{"etcd", "etcdv3"}, backend) {
		warnf("%s: the backend is %s, so its nodes and credentials are ignored", s.file, backend)
		return nil
	}
	c.CAFile = cmp.Or(c.CAFile, s.ClientCAKeys)
	if c.CertFile == "" && c.KeyFile == "" {
		c.CertFile, c.KeyFile = s.ClientCert, s.ClientKey
	}
	switch {
	case c.Username != "" || s.Username == "":
	case !s.BasicAuth:
		warnf("%s: username is ignored without basic_auth = true", s.file)
	case s.Password == "":
		c.Username = s.Username
	default:
		c.Username = s.Username + ":" + s.Password
	}
	if len(c.Endpoints) > 0 || c.DiscoverySRV != "" {
		return nil
	}
	if c.Endpoints = s.Nodes; s.SRVRecord == "" && s.SRVDomain == "" {
		return nil
	}
	_, records, err := lookup(ctx, "", "", cmp.Or(s.SRVRecord, "_"+backend+"._tcp."+strings.TrimSuffix(s.SRVDomain, ".")+"."))
	if err != nil {
		return cli.Failf(cli.ExitConnection, "%s: %w; --endpoints replaces the lookup", s.file, err)
	}
	c.Endpoints = nil
	for _, r := range records {
		c.Endpoints = append(c.Endpoints, cmp.Or(s.Scheme, "http")+"://"+net.JoinHostPort(strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port))))
	}
	return nil
}
