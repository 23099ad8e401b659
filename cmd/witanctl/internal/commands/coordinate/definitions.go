package coordinate

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"reflect"
	"regexp"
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
	Name             string            `toml:"name" yaml:"name"`
	Address          string            `toml:"address" yaml:"address"`
	Weight           *wholeNumber      `toml:"weight" yaml:"weight"`
	Tags             []string          `toml:"tags" yaml:"tags"`
	Meta             map[string]string `toml:"meta" yaml:"meta"`
	TTL              *duration         `toml:"ttl" yaml:"ttl"`
	Check            string            `toml:"check" yaml:"check"`
	CheckInterval    *duration         `toml:"check_interval" yaml:"check_interval"`
	CheckTimeout     *duration         `toml:"check_timeout" yaml:"check_timeout"`
	CheckFailures    *wholeNumber      `toml:"check_failures" yaml:"check_failures"`
	CheckStoreOutput bool              `toml:"check_store_output" yaml:"check_store_output"`
	CheckCAFile      string            `toml:"check_ca_file" yaml:"check_ca_file"`
	CheckSkipVerify  bool              `toml:"check_skip_verify" yaml:"check_skip_verify"`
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

// instanceKey identifies an instance across reloads.
type instanceKey struct{ dir, address string }

// definition is a valid serviceEntry, with its defaults.
type definition struct {
	instanceKey
	label      string
	ttl        time.Duration
	attributes recipe.Attributes
	check      healthCheck
}

func (d definition) equal(other definition) bool {
	return d.ttl == other.ttl && reflect.DeepEqual(d.attributes, other.attributes) && d.check.equal(other.check)
}

// loadDefinitions reads the file of --config. It is taken whole or not at all.
func loadDefinitions(file string) ([]definition, error) {
	source, err := cli.ReadTextFile(file)
	if err != nil {
		return nil, err
	}
	entries, err := parseServices(source, strings.ToLower(filepath.Ext(file)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	var definitions []definition
	seen := map[instanceKey]bool{}
	for i, entry := range entries {
		d, err := entry.definition(filepath.Dir(file))
		if err == nil && seen[d.instanceKey] {
			err = fmt.Errorf("the address %s is listed twice", d.address)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: service %d (%q): %s", file, i+1, entry.Name, withFieldNames(err))
		}
		seen[d.instanceKey] = true
		definitions = append(definitions, d)
	}
	return definitions, nil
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

// definition checks an entry, whose paths are relative to dir.
func (e serviceEntry) definition(dir string) (definition, error) {
	address := strings.TrimSpace(e.Address)
	weight := e.Weight.or(service.DefaultWeight)
	d := definition{
		instanceKey: instanceKey{cli.Directory(service.Dir, e.Name), address},
		label:       e.Name + " at " + address,
		ttl:         e.TTL.or(recipe.DefaultTTL),
		attributes:  recipe.Attributes{Weight: &weight, Tags: e.Tags, Meta: e.Meta},
		check: healthCheck{
			target: e.Check, interval: e.CheckInterval.or(defaultCheckInterval), timeout: e.CheckTimeout.or(defaultCheckTimeout),
			failures: e.CheckFailures.or(1), storeOutput: e.CheckStoreOutput, caFile: e.CheckCAFile, skipVerify: e.CheckSkipVerify,
		},
	}
	if e.CheckCAFile != "" && !filepath.IsAbs(e.CheckCAFile) {
		d.check.caFile = filepath.Join(dir, e.CheckCAFile)
	}
	switch {
	case client.CleanKey(e.Name) == "/" || address == "":
		return d, errors.New("it needs a name and an address")
	case d.ttl < time.Second:
		return d, errors.New("ttl must be at least one second")
	case e.Check == "" && (e.CheckInterval != nil || e.CheckTimeout != nil):
		return d, errors.New("check_interval and check_timeout need check")
	}
	var nameErr error
	if !strings.HasPrefix(e.Name, "/") {
		nameErr = service.CheckName(e.Name)
	}
	_, valueErr := service.Instance{Address: address, Weight: weight, Tags: e.Tags, Meta: e.Meta}.Value()
	err := cmp.Or(nameErr, v2key.CheckWrite(d.dir), valueErr, d.check.validate(), d.check.validateTarget(), d.check.loadRoots())
	return d, err
}

// validateTarget rejects a URL that could never pass, and would unlist a healthy instance at a reload. Its errors
// leave the URL out, because it may have a secret.
func (c *healthCheck) validateTarget() error {
	switch c.scheme() {
	case "":
		if looksLikeURL.MatchString(c.target) {
			return errors.New("check must begin with http://, https:// or tcp://, or be a shell command")
		}
	case "tcp":
		_, port, err := net.SplitHostPort(strings.TrimPrefix(c.target, "tcp://"))
		if err != nil || port == "" || strings.Contains(port, "/") {
			return errors.New("check must have the form tcp://HOST:PORT")
		}
	default:
		if u, err := url.Parse(c.target); err != nil || u.Host == "" {
			return errors.New("check is not a valid URL")
		}
	}
	return nil
}

var (
	looksLikeURL = regexp.MustCompile(`^[A-Za-z]+://`)
	checkFlag    = regexp.MustCompile(`--check[a-z-]*`)
)

// withFieldNames returns the text of an error, with the file's fields in place of flags.
func withFieldNames(err error) string {
	return checkFlag.ReplaceAllStringFunc(err.Error(), func(flag string) string {
		return strings.ReplaceAll(strings.TrimPrefix(flag, "--"), "-", "_")
	})
}
