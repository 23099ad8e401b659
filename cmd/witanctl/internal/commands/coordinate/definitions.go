package coordinate

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/configfile"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// servicesFile is the file of register --config, or one document of it.
type servicesFile struct {
	Services *[]serviceEntry `toml:"services" yaml:"services"`
}

// serviceEntry is an instance as the file describes it. Its fields are register's arguments and flags.
type serviceEntry struct {
	Name             string       `toml:"name" yaml:"name"`
	Address          string       `toml:"address" yaml:"address"`
	Weight           *wholeNumber `toml:"weight" yaml:"weight"`
	Tags             []string     `toml:"tags" yaml:"tags"`
	Meta             metaTable    `toml:"meta" yaml:"meta"`
	TTL              *duration    `toml:"ttl" yaml:"ttl"`
	Check            string       `toml:"check" yaml:"check"`
	CheckInterval    *duration    `toml:"check_interval" yaml:"check_interval"`
	CheckTimeout     *duration    `toml:"check_timeout" yaml:"check_timeout"`
	CheckFailures    *wholeNumber `toml:"check_failures" yaml:"check_failures"`
	CheckStoreOutput bool         `toml:"check_store_output" yaml:"check_store_output"`
	CheckHost        string       `toml:"check_host" yaml:"check_host"`
	CheckCAFile      string       `toml:"check_ca_file" yaml:"check_ca_file"`
	CheckSkipVerify  bool         `toml:"check_skip_verify" yaml:"check_skip_verify"`
}

// duration has the grammar of the flags. It is a struct, so that no decoder takes a number for nanoseconds.
type duration struct{ value time.Duration }

func (d *duration) UnmarshalText(text []byte) (err error) {
	d.value, err = timefmt.ParseDuration(string(text))
	return err
}

func (d *duration) or(fallback time.Duration) time.Duration {
	return cmp.Or(d, &duration{fallback}).value
}

// wholeNumber rejects a fraction. YAML would round the weight 0.5 to 0, which drains.
type wholeNumber struct{ value int }

func (n *wholeNumber) UnmarshalText(text []byte) (err error) {
	if n.value, err = strconv.Atoi(string(text)); err != nil {
		return fmt.Errorf("%.20q is not a whole number", text)
	}
	return nil
}

func (n *wholeNumber) or(fallback int) int { return cmp.Or(n, &wholeNumber{fallback}).value }

// metaTable rejects a value that is no table, which the TOML library would ignore.
type metaTable map[string]string

func (m *metaTable) UnmarshalTOML(value any) error {
	table, ok := value.(map[string]any)
	if !ok {
		return errors.New("expected a map of names and values")
	}
	*m = metaTable{}
	for name, v := range table {
		if (*m)[name], ok = v.(string); !ok {
			return errors.New("expected text; put each value in quotes")
		}
	}
	return nil
}

// instanceKey identifies an instance across reloads.
type instanceKey struct{ dir, address string }

// definition is a valid serviceEntry, with its defaults.
type definition struct {
	instanceKey
	origin     origin
	label      string
	ttl        time.Duration
	attributes recipe.Attributes
	check      healthCheck
}

func (d definition) equal(other definition) bool {
	return d.ttl == other.ttl && reflect.DeepEqual(d.attributes, other.attributes) && d.check.equal(other.check)
}

// loadDefinitions reads the file or the directory of --config. It is taken whole or not at all. Without a host, an
// address that omits its own stays as it is.
func loadDefinitions(config string, host advertiseHost) ([]definition, error) {
	files, err := configFiles(config)
	if err != nil {
		return nil, err
	}
	var definitions []definition
	origins := map[instanceKey]origin{}
	for _, file := range files {
		source, err := cli.ReadTextFile(file)
		if err != nil {
			return nil, err
		}
		entries, err := parseServices(source, extensionOf(file))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		for i, entry := range entries {
			at := origin{file: file, source: source, index: i, name: entry.Name}
			d, field, err := entry.definition(filepath.Dir(file), host)
			if err != nil {
				return nil, at.mistake(field, err)
			}
			if first, seen := origins[d.instanceKey]; seen {
				return nil, at.mistake("address", fmt.Errorf("the address %s is listed twice, first as service %d of %s", d.address, first.index+1, first.file))
			}
			d.origin, origins[d.instanceKey] = at, at
			definitions = append(definitions, d)
		}
	}
	return definitions, nil
}

// configFiles returns config, or the files in it if it is a directory. It skips hidden files, which editors leave.
func configFiles(config string) (files []string, _ error) {
	if info, err := os.Stat(config); err != nil || !info.IsDir() {
		return []string{config}, nil // reading the file reports it
	}
	entries, err := os.ReadDir(config)
	for _, e := range entries {
		isConfig := slices.Contains([]string{".yaml", ".yml", ".json", ".toml"}, extensionOf(e.Name()))
		if isConfig && !e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
			files = append(files, filepath.Join(config, e.Name()))
		}
	}
	return files, err
}

func extensionOf(file string) string { return strings.ToLower(filepath.Ext(file)) }

// origin is where an entry is written.
type origin struct {
	file, source string
	index        int
	name         string
}

// mistake returns err with the place of one of the entry's fields.
func (o origin) mistake(field string, err error) error {
	place := "field " + field
	if line := configfile.Line(o.source, extensionOf(o.file), "services", o.index, field); line > 0 {
		place += fmt.Sprint(", line ", line)
	}
	return fmt.Errorf("%s: service %d (%q): %s (%s)", o.file, o.index+1, o.name, withFieldNames(err.Error()), place)
}

// requireHosts rejects an address that has no host, because none was given.
func requireHosts(definitions []definition) error {
	for _, d := range definitions {
		if omitsHost.MatchString(d.address) {
			return d.origin.mistake("address", fmt.Errorf("the address %s has no host; add one, or set --advertise-host or %s", d.address, advertiseHostVariable))
		}
	}
	return nil
}

// parseServices rejects a file without a list. It may have been truncated, and would deregister everything.
func parseServices(source, extension string) (entries []serviceEntry, _ error) {
	documents, err := configfile.Decode[servicesFile](source, extension)
	if err != nil {
		return nil, err
	}
	hasList := false
	for _, document := range documents {
		if document.Services != nil {
			hasList = true
			entries = append(entries, *document.Services...)
		}
	}
	if !hasList {
		return nil, errors.New(`there is no list "services"; to register nothing, give an empty one, as in "services: []"`)
	}
	return entries, nil
}

// definition checks an entry, whose paths are relative to dir. An error comes with the field that it concerns.
func (e serviceEntry) definition(dir string, host advertiseHost) (d definition, field string, _ error) {
	address := host.complete(strings.TrimSpace(e.Address))
	weight := e.Weight.or(service.DefaultWeight)
	d = definition{
		instanceKey: instanceKey{cli.Directory(service.Dir, e.Name), address},
		label:       e.Name + " at " + address,
		ttl:         e.TTL.or(recipe.DefaultTTL),
		attributes:  recipe.Attributes{Weight: &weight, Tags: e.Tags, Meta: e.Meta},
		check: healthCheck{
			target: e.Check, interval: e.CheckInterval.or(defaultCheckInterval), timeout: e.CheckTimeout.or(defaultCheckTimeout),
			failures: e.CheckFailures.or(1), storeOutput: e.CheckStoreOutput,
			host: e.CheckHost, caFile: e.CheckCAFile, skipVerify: e.CheckSkipVerify,
		},
	}
	if e.CheckCAFile != "" && !filepath.IsAbs(e.CheckCAFile) {
		d.check.caFile = filepath.Join(dir, e.CheckCAFile)
	}
	host.completeCheck(&d.check)
	switch {
	case client.CleanKey(e.Name) == "/":
		return d, "name", errors.New("it needs a name and an address")
	case address == "":
		return d, "address", errors.New("it needs a name and an address")
	case d.ttl < time.Second:
		return d, "ttl", errors.New("ttl must be at least one second")
	case e.Check == "" && (e.CheckInterval != nil || e.CheckTimeout != nil):
		return d, "check", errors.New("check_interval and check_timeout need check")
	}
	if err := d.check.validate(); err != nil { // its text names the flag first
		return d, withFieldNames(checkFlag.FindString(err.Error())), err
	}
	var nameErr, portErr error
	if !strings.HasPrefix(e.Name, "/") {
		nameErr = service.CheckName(e.Name)
	}
	if parts := omitsHost.FindStringSubmatch(strings.TrimSpace(e.Address)); parts != nil {
		portErr = checkPort("address", parts[2])
	}
	for _, result := range []struct {
		field string
		err   error
	}{
		{"name", cmp.Or(nameErr, v2key.CheckWrite(d.dir))},
		{"address", cmp.Or(portErr, checkValue(service.Instance{Address: address}))},
		{"weight", checkValue(service.Instance{Address: address, Weight: weight})},
		{"tags", checkValue(service.Instance{Address: address, Tags: e.Tags})},
		{"meta", checkValue(service.Instance{Address: address, Weight: weight, Tags: e.Tags, Meta: e.Meta})},
		{"check", d.check.validateTarget()},
		{"check_ca_file", d.check.loadRoots()},
	} {
		if result.err != nil {
			return d, result.field, result.err
		}
	}
	return d, "", nil
}

func checkValue(in service.Instance) error {
	_, err := in.Value()
	return err
}

var checkFlag = regexp.MustCompile(`--check[a-z-]*`)

// withFieldNames returns a text with the file's fields in place of flags.
func withFieldNames(text string) string {
	return checkFlag.ReplaceAllStringFunc(text, func(flag string) string {
		return strings.ReplaceAll(strings.TrimPrefix(flag, "--"), "-", "_")
	})
}
