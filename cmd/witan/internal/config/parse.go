package config

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/clusterkey"
)

// UsageError is a malformed command line. The command prints its usage line and exits with status
// 2.
type UsageError struct{ Err error }

func (e *UsageError) Error() string { return e.Err.Error() }
func (e *UsageError) Unwrap() error { return e.Err }

// OperandError is a word among the settings that is neither a flag nor a flag's value.
type OperandError string

func (e OperandError) Error() string {
	return fmt.Sprintf("%q is not a flag; settings are written --name=value or --name value (--help lists them)", string(e))
}

// Parse reads the settings. The order of precedence is: flag, WITAN_* variable, ETCD_* variable,
// configuration file, the deployment's default, the built-in default. (etcd ignores all other sources
// when there is a file, which surprises its users.) Parse checks only the syntax; see Validate.
//
// The warnings name settings that have no effect or a surprising one. They are also returned with
// an error, because they may explain it.
func Parse(args, env []string) (c Config, warnings []string, err error) {
	c = defaults()
	warnings, err = newParser(&c).parse(&c, args, env)
	return c, warnings, err
}

// parse implements Parse. c is the Config to which p writes.
func (p *parser) parse(c *Config, args, env []string) (warnings []string, err error) {
	rest, warnings, err := p.applyArgs(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		c.Help = true
		return nil, nil
	case err != nil:
		return warnings, err
	case len(rest) > 0:
		return warnings, p.operandError(args, len(args)-len(rest))
	case c.Help:
		return nil, nil
	case c.Version:
		_, _ = p.applyEnvironment(env) // only for --etcd-version; a mistake must not hide the version
		return nil, c.parseEtcdVersion()
	}
	p.acceptCorruptCheck()
	more, err := p.applyEnvironment(env)
	warnings = append(warnings, more...)
	if c.ConfigFile != "" {
		more, fileErr := p.applyFile(c.ConfigFile)
		warnings, err = append(warnings, more...), errors.Join(err, fileErr)
	}
	if err := clusterkey.CheckPath(c.ClusterKey); err != nil {
		return nil, err // a warning may quote the value
	}
	c.CorruptCheck = p.corruptCheck()
	warnings = append(p.ignoredWarnings(), warnings...)
	if err != nil {
		return warnings, err
	}
	c.sources = p.sources
	c.misspelled = p.misspelledVariables()
	variables := ownVariables(env)
	p.applyDefaultURLs(c, variables)
	warnings = append(warnings, p.tolerate(c)...)
	p.noticeIneffective(c)
	p.noticeRootPassword(c, variables)
	c.derive()
	p.chooseDataDir(c, args, env)
	p.noticeLegacy(c)
	c.unprotected = p.emptyProtections(c)
	if InImage(env) {
		c.unprotected = errors.Join(c.unprotected, c.checkNoUnreadFile(bitnamiConfigFile))
	}
	warnings = slices.Concat(warnings, p.emptyTLSWarnings(c), c.tolerateBootstrap(), c.tolerateGatewayTLS())
	return append(warnings, c.warnings()...), nil
}

// derive fills in the settings that follow from others.
func (c *Config) derive() {
	c.applyLegacy()
	c.applyAddress()
	c.ListenClient = append(c.ListenClient, c.Legacy.ListenClientHTTP...)
	for _, urls := range []*List{&c.ListenPeer, &c.ListenClient, &c.ListenMetrics, &c.AdvertisePeer, &c.AdvertiseClient, &c.InitialCluster} {
		*urls = unique(*urls)
	}
	if c.InitialCluster == nil && c.Discovery == "" && c.DiscoverySRV == "" {
		// etcd does this for a name other than "default"; there is no reason to
		// reject the default name with other peer URLs.
		for _, u := range c.AdvertisePeer {
			c.InitialCluster = append(c.InitialCluster, c.Name+"="+u)
		}
	}
	if !c.IsSet("max-stale") { // the default must outlast an election, even one with a split vote
		c.MaxStale = max(c.MaxStale, 5*time.Duration(c.Election)*time.Millisecond)
	}
	c.EnableV2 = true // whatever the flag says
	if c.Debug {
		c.LogLevel = "debug"
	}
}

func defaultDataDir(name string) string { return name + ".etcd" }

// IsSet reports whether the command line, a variable, the file or the deployment has set the named flag.
func (c *Config) IsSet(name string) bool { return c.sources[name] != "" }

// isFromFile reports whether the configuration file has set the named flag.
func (c *Config) isFromFile(name string) bool {
	return strings.HasPrefix(c.sources[name], c.ConfigFile+":")
}

// parser fills a Config from its sources. They are applied in order of precedence, and the first
// one that sets a flag wins.
type parser struct {
	set     *flag.FlagSet
	known   []flagSpec        // the flags of Config, then the ignored flags that were set
	sources map[string]string // where each flag was set: fromFlag, a variable's name, or FILE:LINE
	empty   map[string]string // the variable or key that names a flag without a value
	unknown []string          // the variables that set nothing
	files   fileCache

	// notices are warnings for a server only. A command such as restore overrides a member's settings on purpose.
	notices []string

	// swallowed has the indexes of the arguments that releases up to 0.7.0 take for the value of the ignored flag before them.
	swallowed []int

	dropped          int  // see ParseStart
	asEarlierRelease bool // see parseAsEarlierRelease
}

func (p *parser) noticef(format string, args ...any) {
	p.notices = append(p.notices, fmt.Sprintf(format, args...))
}

// noticeIneffective names valid settings that do nothing. It runs before derive.
func (p *parser) noticeIneffective(c *Config) {
	if !c.EnableV2 {
		p.noticef("--enable-v2=false (%s) has no effect: the v2 API is always on; enable authentication to protect it (docs/auth.md)", c.source("enable-v2"))
	}
	if c.BackupDir != "" || c.BackupTo != "" || c.BackupInterval == 0 {
		return
	}
	for _, name := range []string{"backup-interval", "backup-keep"} {
		if p.differs(name, p.set.Lookup(name).DefValue) {
			p.noticef("--%s has no effect, because no backups are made without --backup-dir or --backup-to", name)
		}
	}
}

// differs reports whether text would give a flag another value than it has.
func (p *parser) differs(name, text string) bool {
	other := newParser(new(Config))
	if _, ok := other.lookupOrAccept(name); !ok || other.set.Set(name, text) != nil {
		return true
	}
	return other.set.Lookup(name).Value.String() != p.set.Lookup(name).Value.String()
}

// newParser returns a parser that writes to c.
func newParser(c *Config) *parser {
	p := &parser{set: flag.NewFlagSet("witan", flag.ContinueOnError), known: c.specs(), sources: map[string]string{}, empty: map[string]string{}}
	p.files = fileCache{}
	p.set.SetOutput(io.Discard) // the caller of Parse prints the error
	for _, spec := range p.known {
		spec.define(p.set)
	}
	return p
}

// lookup returns the named flag.
func (p *parser) lookup(name string) (flagSpec, bool) {
	i := slices.IndexFunc(p.known, func(spec flagSpec) bool { return spec.name == name })
	if i < 0 {
		return flagSpec{}, false
	}
	return p.known[i], true
}

// lookupOrAccept is like lookup, but also registers an ignored flag of etcd.
func (p *parser) lookupOrAccept(name string) (flagSpec, bool) {
	if spec, ok := p.lookup(name); ok {
		return spec, true
	}
	return p.acceptIgnored(name, false)
}

// apply sets a flag from a variable or the file, unless a source of higher precedence has set it.
func (p *parser) apply(name, value, from string) error {
	if p.sources[name] != "" {
		return nil
	}
	p.sources[name] = from
	if err := p.set.Set(name, value); err != nil {
		return fmt.Errorf("%q is not %s", value, describeType(p.set.Lookup(name).Value))
	}
	return nil
}

// takesList reports whether the flag's value may be a YAML sequence.
func (p *parser) takesList(spec flagSpec) bool {
	_, isList := spec.field.(*List)
	_, isKeys := spec.field.(*PublicKeys)
	return isList || isKeys || spec.warning != ""
}
