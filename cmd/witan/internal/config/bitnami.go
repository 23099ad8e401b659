package config

import (
	"fmt"
	"os"
)

// Bitnami's image of etcd protects the store by settings that witan does not read. A server must not ignore them.

// bitnamiConfigFile is read by Bitnami's image without being named. witan does not read it, because its data-dir
// could hide the data of a container that has been running beside such a file.
const bitnamiConfigFile = "/opt/bitnami/etcd/conf/etcd.yaml"

// checkNoUnreadFile returns an error if a file with settings exists at path, and is not the configuration file.
func (c *Config) checkNoUnreadFile(path string) error {
	found, err := os.Stat(path)
	hasSettings := err == nil && !found.IsDir() && found.Size() > 0 // Docker creates a directory if the source of a mount is missing
	if !hasSettings {
		return nil
	}
	if used, err := os.Stat(c.ConfigFile); err == nil && os.SameFile(found, used) {
		return nil
	}
	return fmt.Errorf("%s is not read, so its settings would have no effect, including any for TLS and client certificates; "+
		"set ETCD_CONFIG_FILE=%[1]s to use it, or do not mount it (docs/containers.md#move-from-bitnamis-image)", path)
}

// rootPasswordVariables make Bitnami's image enable authentication. Whoever moves to witan may rename their prefix.
var rootPasswordVariables = []string{"ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE", "WITAN_ROOT_PASSWORD", "WITAN_ROOT_PASSWORD_FILE"}

// noticeRootPassword records which of rootPasswordVariables is set. Only the running member knows whether authentication is on.
func (p *parser) noticeRootPassword(c *Config, variables map[string]string) {
	for _, variable := range rootPasswordVariables {
		if variables[variable] != "" {
			c.rootPasswordVariable = variable
			p.noticef("environment variable %s sets no password, and a member that has it starts only if authentication is enabled", variable)
		}
	}
}

// ErrIfNoAuth returns the error with which the member must refuse to start if authentication is off, or nil.
func (c *Config) ErrIfNoAuth() error {
	if c.rootPasswordVariable == "" {
		return nil
	}
	return fmt.Errorf("authentication is off, because witan does not take root's password from %s, so every client could read and write; "+
		"restore a snapshot that has your users, or start without that variable and run witanctl v3 user add root and witanctl v3 auth enable "+
		"(docs/containers.md#move-from-bitnamis-image)", c.rootPasswordVariable)
}
