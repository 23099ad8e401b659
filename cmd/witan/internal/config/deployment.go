package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// The image and the systemd units replace built-in defaults with these variables. An ordinary variable
// would not do, because it looks like the operator's own and overrides the configuration file.
const (
	defaultDataDirVariable   = "ETCD_DEFAULT_DATA_DIR"
	defaultListenVariable    = "ETCD_DEFAULT_LISTEN_CLIENT_URLS"
	defaultAdvertiseVariable = "ETCD_DEFAULT_ADVERTISE_CLIENT_URLS"
)

// deployedDefault returns the value of one of those variables. An ordinary variable that is empty cancels it,
// so "docker run -e ETCD_LISTEN_CLIENT_URLS=" asks for the built-in default.
func deployedDefault(variables map[string]string, variable string) string {
	if value, ok := variables[strings.Replace(variable, "_DEFAULT", "", 1)]; ok && value == "" {
		return ""
	}
	return variables[variable]
}

// copyOfDefault is the ETCD_DATA_DIR that the image and the systemd units set beside their default. It is for
// releases up to 0.7.0, which would start empty without it, and for scripts and drop-ins that refer to the variable.
// The "/./" distinguishes it from an operator's own setting of the same directory.
const copyOfDefault = "/var/lib/witan/./data"

// dropCopyOfDefault removes that variable, so that it does not override the configuration file.
func dropCopyOfDefault(variables map[string]string) {
	if variables[defaultDataDirVariable] != "" && variables["ETCD_DATA_DIR"] == copyOfDefault {
		delete(variables, "ETCD_DATA_DIR")
	}
}

// fromVolume is the source of a data directory that a mounted volume has selected.
const fromVolume = "default, from a mounted volume"

// applyDefaultURLs applies the deployment's client URLs, unless the operator's settings imply others.
// It runs after all other sources, and before tolerate.
func (p *parser) applyDefaultURLs(c *Config, variables map[string]string) {
	if c.Address != "" && c.ClusterKey != "" {
		return
	}
	if c.TLS.Client.IsSet() && c.Proxy == "off" && !hasHTTPS(c.ListenMetrics) && !c.IsSet("listen-client-urls") {
		return // the operator wants TLS, so plain HTTP must stay on loopback
	}
	if c.IsSet("addr") && c.sources["addr"] != "ETCD_ADDR" { // for that variable, see dropLegacyVariables
		return
	}
	apply := func(name, variable string) {
		if urls := deployedDefault(variables, variable); urls != "" {
			_ = p.apply(name, urls, variable) // a list takes any text
		}
	}
	if !c.IsSet("bind-addr") {
		apply("listen-client-urls", defaultListenVariable)
	}
	if c.Address == "" || !hasHTTPS(c.ListenClient) {
		apply("advertise-client-urls", defaultAdvertiseVariable)
	}
}

// applyDefaultDataDir chooses the data directory if the operator has not. deployed is the deployment's default, or "".
func (c *Config) applyDefaultDataDir(deployed string) {
	if c.DataDir != "" {
		return
	}
	if deployed == "" {
		c.DataDir = defaultDataDir(c.Name)
		return
	}
	c.DataDir = deployed
	c.sources["data-dir"] = defaultDataDirVariable
	if dir := etcdDefaultOnVolume(c.Name); dir != "" {
		c.DataDir = dir
		c.sources["data-dir"] = fromVolume
	}
}

// The paths of volumes are relative to the working directory, which is / in the image. So they
// match nothing under systemd, whose sandbox makes mount points of ordinary directories.
const (
	etcdWorkDir  = "var/lib/etcd" // of etcd's recent images; the older ones work in /
	usualVolumes = "*.etcd data etcd etcd-data var/etcd var/lib/etcd var/lib/etcd/*.etcd bitnami bitnami/etcd bitnami/etcd/data"
)

// etcdDefaultOnVolume returns the default data directory of etcd's images if it is on a volume, or "".
func etcdDefaultOnVolume(name string) string {
	inRoot := absolute(defaultDataDir(name))
	inWorkDir := absolute(filepath.Join(etcdWorkDir, defaultDataDir(name)))
	switch {
	case isMountPoint(inRoot):
		return inRoot
	case isMountPoint(inWorkDir):
		return inWorkDir
	case !isMountPoint(etcdWorkDir):
		return ""
	}
	// A volume that has only other files serves another purpose, such as holding a snapshot to restore.
	entries, _ := os.ReadDir(etcdWorkDir) // the start reports a volume that cannot be read
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == "lost+found" })
	if len(entries) == 0 || firstExisting(etcdWorkDir, defaultDataDir(name)) != "" {
		return inWorkDir
	}
	return ""
}

// unusedVolumes warns of each volume that seems to be meant for the data, and does not hold it.
func (c *Config) unusedVolumes() (warnings []string) {
	if c.sources["data-dir"] != defaultDataDirVariable && filepath.IsAbs(c.DataDir) {
		return nil
	}
	dir := absolute(c.DataDir)
	for pattern := range strings.FieldsSeq(usualVolumes) {
		paths, _ := filepath.Glob(pattern) // the patterns are valid
		for _, path := range paths {
			volume := absolute(path)
			if isMountPoint(volume) && !strings.HasPrefix(dir+"/", volume+"/") {
				warnings = append(warnings, fmt.Sprintf("the volume at %s is not used, because the data directory is %s; "+
					"to keep the data on that volume, see docs/containers.md#where-the-data-is-stored", volume, dir))
			}
		}
	}
	return warnings
}

func isMountPoint(path string) bool {
	mounted, err := mountinfo.Mounted(path)
	return mounted && err == nil
}

// absolute returns path unchanged if the working directory is unknown.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}
