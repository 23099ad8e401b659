package config

import "strings"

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

// imageVariable is set by the image. It says that files outside volumes disappear with the container.
const imageVariable = "WITAN_IN_CONTAINER"

// InImage reports whether a process with this environment runs in witan's image.
func InImage(env []string) bool { return ownVariables(env)[imageVariable] == "true" }

// applyDefaultURLs applies the deployment's client URLs, unless the operator's settings imply others.
// It runs after all other sources, and before tolerate.
func (p *parser) applyDefaultURLs(c *Config, variables map[string]string) {
	if c.Address != "" && c.ClusterKey != "" {
		return
	}
	if c.TLS.Client.IsSet() && c.Proxy == "off" && !hasHTTPS(c.ListenMetrics) && !c.IsSet("listen-client-urls") {
		return // the operator wants TLS, so plain HTTP must stay on loopback
	}
	if c.IsSet("addr") {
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
