package config

import (
	"fmt"
	"os"
)

// bitnamiConfigFile is read by Bitnami's image without being named. witan does not read it, because that would change
// the settings of containers that have been running beside such a file.
const bitnamiConfigFile = "/opt/bitnami/etcd/conf/etcd.yaml"

// unusedFileWarnings returns a warning if a file exists at path, and is not the configuration file.
func (c *Config) unusedFileWarnings(path string) []string {
	found, err := os.Stat(path)
	if err != nil || found.IsDir() { // Docker creates a directory if the source of a mount is missing
		return nil
	}
	if used, err := os.Stat(c.ConfigFile); err == nil && os.SameFile(found, used) {
		return nil
	}
	return []string{fmt.Sprintf("%s is not read, so its settings have no effect, including any for TLS and client certificates; "+
		"to use it, set ETCD_CONFIG_FILE=%[1]s (docs/containers.md#move-from-bitnamis-image)", path)}
}
