package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/cmd/witan/internal/location"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/writable"
)

// The sources of a data directory that no setting names.
const (
	fromVolume         = "default, from a mounted volume"
	fromEarlierRelease = "existing data of an earlier release"
)

// ParseStart is Parse for a process that is to serve. dropped is the number of leading args that release 0.7.0 ignores.
func ParseStart(args, env []string, dropped int) (c Config, warnings []string, err error) {
	c = defaults()
	p := newParser(&c)
	p.dropped = dropped
	warnings, err = p.parse(&c, args, env)
	warnings = append(warnings, p.notices...)
	if err != nil || c.Help || c.Version || c.Proxy != "off" {
		return c, warnings, err
	}
	warnings = unique(append(warnings, c.location.Warnings...))
	if c.PrintConfig && errors.Is(c.locationErr, location.ErrUnusedVolume) { // it may run with other mounts than the member
		return c, append(warnings, c.locationErr.Error()), nil
	}
	isDefault := c.sources["data-dir"] == fromVolume || c.sources["data-dir"] == defaultDataDirVariable
	return c, warnings, cmp.Or(c.locationErr, location.CheckNoUnservedData(c.AbsDataDir(), isDefault))
}

// UnusedVolume returns the volume that seems to be meant for the data, if DataDir disappears with the container.
func (c *Config) UnusedVolume() string { return c.location.UnusedVolume }

// AbsDataDir returns the absolute path of DataDir, or DataDir if the working directory is unknown.
func (c *Config) AbsDataDir() string {
	abs, _ := filepath.Abs(c.DataDir)
	return cmp.Or(abs, c.DataDir)
}

// CreateDataDir calls create, which fills DataDir, unless the next start would miss that directory.
// It reports on stderr, because scripts may compare a command's standard output.
func (c *Config) CreateDataDir(stderr io.Writer, create func() error) error {
	dir := shell.Quote(c.AbsDataDir())
	if c.locationErr != nil {
		return c.locationErr
	}
	if c.location.Misplaced {
		return fmt.Errorf("the data directory %s is not empty: with these settings, the member uses the data that it already has there; "+
			"name another directory with --data-dir, or move the whole directory aside", dir)
	}
	if err := writable.Dir(c.DataDir); err != nil { // a restore would first fail to create a temporary file
		return fmt.Errorf("the data directory %s cannot be written: %w", dir, err)
	}
	if err := create(); err != nil {
		return err
	}
	fmt.Fprintf(stderr, "created the data directory %s\n", dir)
	if c.location.Ephemeral {
		fmt.Fprintln(stderr, "it is not on a permanent volume, so it disappears with this container; to keep the data, pass a --data-dir on a volume")
	}
	return nil
}

// UseServersDataDir replaces DataDir with the one that a server in the image chooses for args and env.
func (c *Config) UseServersDataDir(args, env []string) error {
	if c.IsSet("data-dir") {
		env = []string{imageVariable + "=true", defaultDataDirVariable + "=" + ownVariables(env)[defaultDataDirVariable]} // the others may name files that are not mounted
	}
	server, _, err := Parse(args, env)
	if err != nil {
		return err
	}
	if server.locationErr != nil { // first, or the advice below would name a directory that is refused too
		return server.locationErr
	}
	// Whoever sets a working directory may rely on etcd's default in it.
	if own := c.AbsDataDir(); filepath.Dir(own) != "/" && own != server.AbsDataDir() {
		return fmt.Errorf("with these settings and mounts, the server does not use %s in the working directory; "+
			"pass --data-dir %s for the server's directory, or --data-dir %s", c.DataDir, shell.Quote(server.AbsDataDir()), shell.Quote(own))
	}
	c.DataDir = server.DataDir
	c.location = server.location
	return nil
}

// chooseDataDir sets DataDir. It runs after derive, which may set the member's name.
func (p *parser) chooseDataDir(c *Config, args, env []string) {
	deployed := deployedDefault(ownVariables(env), defaultDataDirVariable)
	if deployed == "" {
		c.DataDir = cmp.Or(c.DataDir, defaultDataDir(c.Name))
	}
	hasAlternative := deployed != "" || InImage(env) || p.dropped > 0 || len(p.swallowed) > 0
	if p.asEarlierRelease || !hasAlternative {
		return
	}
	settings := location.Settings{Member: c.member(), Deployed: deployed, Gateway: c.Proxy != "off"}
	for _, seen := range [][]string{args[p.dropped:], args} { // by 0.7.0, and by the releases before it
		if earlier, err := parseAsEarlierRelease(seen, env, p.files); err == nil && earlier.DataDir != "" && c.Proxy == "off" {
			settings.Earlier = append(settings.Earlier, earlier.member())
		}
	}
	for name := range p.sources {
		if f := p.set.Lookup(name); f != nil && name != "data-dir" {
			settings.Values = append(settings.Values, f.Value.String())
		}
	}
	c.location, c.locationErr = location.Choose(settings, location.ThisMachine(InImage(env)))
	c.DataDir = c.location.Dir
	switch {
	case c.location.Misplaced:
		c.sources["data-dir"] = fromEarlierRelease
	case settings.Dir != "":
	case c.DataDir == deployed:
		c.sources["data-dir"] = defaultDataDirVariable
	default:
		c.sources["data-dir"] = fromVolume
	}
}

func (c *Config) member() location.Member {
	return location.Member{Dir: c.DataDir, Name: c.Name, PeerURLs: c.AdvertisePeer}
}

// parseAsEarlierRelease reads the settings as releases up to 0.7.0 do.
func parseAsEarlierRelease(args, env []string, files fileCache) (Config, error) {
	variables := ownVariables(env)
	if _, replaced := variables["ETCD_DATA_DIR"]; !replaced {
		variables["ETCD_DATA_DIR"] = variables[defaultDataDirVariable]
	}
	delete(variables, defaultDataDirVariable)
	var releasedEnv []string
	for name, value := range variables {
		releasedEnv = append(releasedEnv, name+"="+value)
	}
	scan := newParser(new(Config))
	_, _, _ = scan.prepare(args) // parse reports the error
	args = slices.Clone(args)
	for _, i := range slices.Backward(scan.swallowed) {
		args = slices.Delete(args, i, i+1)
	}
	c := defaults()
	p := newParser(&c)
	p.files = files
	p.asEarlierRelease = true
	_, err := p.parse(&c, args, releasedEnv)
	return c, err
}
