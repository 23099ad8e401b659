package config

import (
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-playground/validator/v10"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/util/localpath"
	"github.com/witan-kv/witan/internal/util/s3"
)

// Validate checks the settings without reading any file, and returns all errors, joined. It sets
// Peers, BackupS3, MemoryBytes and V3.Retention.
func (c *Config) Validate() error {
	errs := append(c.invalidFields(), c.misspelled, c.urlsAsPaths())
	if c.Heartbeat*5 > c.Election {
		errs = append(errs, fmt.Errorf("--election-timeout (%d ms) must be at least five times --heartbeat-interval (%d ms)",
			c.Election, c.Heartbeat))
	}
	errs = append(errs, c.parseBackupTo(), c.parseEtcdVersion(), c.DNS.validate())
	if c.BackupInterval != 0 && c.BackupInterval < time.Second {
		errs = append(errs, fmt.Errorf("--backup-interval: %v is too short; the least is 1s, and 0 is for none", c.BackupInterval))
	}
	if c.MaxStale != 0 && c.MaxStale < time.Second {
		errs = append(errs, fmt.Errorf("--max-stale: %v is too short; the least is 1s, and 0 is for no limit", c.MaxStale))
	}
	if err := c.V3.parseRetention(); err != nil {
		errs = append(errs, err)
	}
	var err error
	if c.MemoryBytes, err = parseSize(c.MemoryLimit); c.MemoryLimit != "" && err != nil {
		errs = append(errs, fmt.Errorf("--memory-limit: %w", err))
	}
	errs = append(errs, checkURLs("listen-peer-urls", c.ListenPeer, toListen)...)
	errs = append(errs, checkURLs("listen-client-urls", c.ListenClient, toListen)...)
	if len(c.ListenMetrics) > 0 {
		errs = append(errs, checkURLs("listen-metrics-urls", c.ListenMetrics, toListen)...)
	}
	errs = append(errs, checkURLs("initial-advertise-peer-urls", c.AdvertisePeer, c.peerURLUse())...)
	errs = append(errs, checkURLs("advertise-client-urls", c.AdvertiseClient, toAdvertise)...)
	errs = slices.Concat(errs, c.addressErrors(), c.clusterKeyErrors(), c.tlsErrors())
	errs = append(errs, c.legacyErrors()...)
	if len(c.InitialCluster) > 0 && (c.Discovery != "" || c.DiscoverySRV != "") || c.Discovery != "" && c.DiscoverySRV != "" {
		errs = append(errs, errors.New("--initial-cluster, --discovery and --discovery-srv exclude each other; set one of them"))
	}
	if c.Peers, err = c.parsePeers(); err != nil {
		errs = append(errs, fmt.Errorf("--initial-cluster: %w", err))
	}
	return errors.Join(errs...)
}

// urlsAsPaths rejects a URL as the name of a directory or file that the process would create.
func (c *Config) urlsAsPaths() error {
	var errs []error
	for _, f := range []struct{ name, path, advice string }{
		{"data-dir", c.DataDir, ""},
		{"backup-dir", c.BackupDir, ", or name a bucket with --backup-to"},
		{"audit-log", c.AuditLog, ""},
	} {
		if err := localpath.Check(f.path); err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w%s", f.name, err, f.advice))
		}
	}
	return errors.Join(errs...)
}

// warnings describes the settings that are valid but probably a mistake.
func (c *Config) warnings() []string {
	warnings := slices.Concat(c.tlsWarnings(), c.V3.warnings(), c.GRPC.warnings(), c.dnsWarnings(), c.spaceWarnings(), c.recipientWarnings())
	if c.ReplaceLostSelf && c.ClusterState != string(cluster.JoinAuto) && c.ClusterKey == "" {
		warnings = append(warnings, "flag --replace-lost-self has no effect without --initial-cluster-state=auto")
	}
	for name, urls := range map[string][]string{
		"initial-advertise-peer-urls": c.AdvertisePeer, "advertise-client-urls": c.AdvertiseClient,
	} {
		for _, raw := range urls {
			if u, err := url.Parse(raw); err == nil && isUnspecified(u.Hostname()) {
				warnings = append(warnings, fmt.Sprintf("--%s: to whoever reads it, %s means their own machine; write the address they reach this one by", name, raw))
			}
		}
	}
	slices.Sort(warnings)
	return warnings
}

// spaceWarnings warns of a space at either end of a directory's name, which nobody sees in a listing.
// The space stays, because the data may be in that directory already.
func (c *Config) spaceWarnings() (warnings []string) {
	paths := map[string]string{"data-dir": c.DataDir, "backup-dir": c.BackupDir}
	if c.DataDir == defaultDataDir(c.Name) {
		paths["data-dir"], paths["name"] = "", c.Name
	}
	for name, path := range paths {
		if slices.ContainsFunc(strings.Split(path, "/"), func(part string) bool { return part != strings.TrimSpace(part) }) {
			warnings = append(warnings, fmt.Sprintf("--%s: %q (%s) has a name that ends or begins with a space, which stays in the directory's name; "+
				"if that is a mistake, remove the space and rename the directory", name, path, c.source(name)))
		}
	}
	return warnings
}

// invalidFields applies the validate tags of Config.
func (c *Config) invalidFields() []error {
	v := validator.New(validator.WithRequiredStructEnabled())
	v.RegisterTagNameFunc(func(f reflect.StructField) string { return f.Tag.Get("flag") })
	var invalid validator.ValidationErrors
	if !errors.As(v.Struct(c), &invalid) {
		return nil
	}
	errs := make([]error, len(invalid))
	for i, f := range invalid {
		errs[i] = fmt.Errorf("--%s: %v %s", f.Field(), quoted(f.Value()), ruleText(f))
	}
	return errs
}

// ruleText describes a failed validate rule for the user.
func ruleText(f validator.FieldError) string {
	switch f.Tag() {
	case "required":
		return "is empty; give it a value"
	case "min":
		return "is too small; the least is " + f.Param()
	case "max":
		return "is too large; the most is " + f.Param()
	case "oneof":
		return "is not one of: " + strings.ReplaceAll(f.Param(), " ", ", ")
	case "http_url":
		return "is not a URL; write http://HOST:PORT or https://HOST:PORT"
	case "excludesall":
		return "must not contain a comma or an equals sign"
	}
	return "does not satisfy the rule " + f.Tag()
}

func quoted(value any) any {
	if s, ok := value.(string); ok {
		return fmt.Sprintf("%q", s)
	}
	return value
}

// checkContinuous rejects a --backup-continuous that would archive nothing. Only a server calls it,
// because init and restore make no backups, and may inherit the variable without the flag for the destination.
func (c *Config) checkContinuous() error {
	switch {
	case !c.BackupContinuous:
	case c.BackupDir == "" && c.BackupTo == "":
		return errors.New("--backup-continuous needs a place for the archive: set --backup-dir or --backup-to")
	case c.BackupInterval == 0:
		return errors.New("--backup-continuous needs a --backup-interval above 0, which is the time between two bases")
	}
	return nil
}

// parseBackupTo checks --backup-to and sets BackupS3.
func (c *Config) parseBackupTo() (err error) {
	if c.BackupTo == "" {
		return nil
	}
	if c.BackupDir != "" {
		return errors.New("--backup-to and --backup-dir are both set; a member takes one of them")
	}
	if c.BackupS3, err = s3.Parse(c.BackupTo); err != nil {
		return fmt.Errorf("--backup-to: %w", err)
	}
	return nil
}

// etcdVersionForm is what clients can parse: numbers without a prefix, a suffix or leading zeros.
var etcdVersionForm = regexp.MustCompile(`^[23]\.(0|[1-9]\d{0,3})(\.(0|[1-9]\d{0,3}))?$`)

// parseEtcdVersion checks --etcd-version, and gives it a third number if it has two.
func (c *Config) parseEtcdVersion() error {
	if c.EtcdVersion != "" && !etcdVersionForm.MatchString(c.EtcdVersion) {
		return fmt.Errorf("--etcd-version: %q is not a version of etcd 2 or 3; write one such as %s or %s", c.EtcdVersion, buildinfo.V3, buildinfo.V2)
	}
	if strings.Count(c.EtcdVersion, ".") == 1 {
		c.EtcdVersion += ".0"
	}
	return nil
}
