package health

import (
	"errors"
	"maps"
	"net"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// serviceFiles hold the environment of the packages' services, witan.service and etcd.service.
var serviceFiles = []string{"/etc/witan/witan.conf", "/etc/etcd/etcd.conf"}

// complete takes the options that no flag has set from the settings of the local member, or else
// from the variables of witanctl. A container's health check has the environment of its main
// process, but an operator's shell does not have that of the service, which is read from files.
func (o *options) complete(env, files []string) error {
	if len(o.endpoints) > 0 || o.settings != nil {
		o.useClientVariables(env)
	}
	if len(o.endpoints) > 0 {
		return nil
	}
	c, _, err := config.Parse(o.settings, env)
	if err != nil {
		return err
	}
	if !c.IsSet("listen-client-urls") && !c.IsSet("listen-metrics-urls") && c.ConfigFile == "" {
		if err := c.CheckAddress(); err != nil {
			return err
		}
		// A WITAN_ADDRESS that is left here is a script's own, and must not hide the service's.
		env = slices.DeleteFunc(slices.Clone(env), func(v string) bool { return strings.HasPrefix(v, "WITAN_ADDRESS=") })
		// Only for TLS, where the default URL cannot be what the caller means.
		if service, ok := serviceWithTLS(env, files); ok {
			c = service
		} else if urls := variable(env, "WITANCTL_ENDPOINTS"); config.IsHTTPS(urls) {
			o.useClientVariables(env)
			_ = o.cluster.Set(urls) // it takes any text
		}
	}
	local, err := localEndpoint(&c)
	if o.endpoints = (config.List{local}); config.IsHTTPS(local) {
		err = o.useLocalTLS(&c)
	}
	return err
}

// variable returns the value of an environment variable, or "".
func variable(env []string, name string) string {
	for _, assignment := range slices.Backward(env) {
		if value, ok := strings.CutPrefix(assignment, name+"="); ok {
			return strings.TrimRight(value, "\r")
		}
	}
	return ""
}

// assignmentLine is a line of an environment file whose value may be in quotes.
var assignmentLine = regexp.MustCompile(`(?m)^[ \t\x{feff}]*(\w+)[ \t]*=[ \t]*(?:"(.*)"|'(.*)'|(.*?))[ \t\r]*$`)

// serviceWithTLS returns the settings in the first of the files that can be read and has an https URL.
func serviceWithTLS(env, files []string) (config.Config, bool) {
	for _, file := range files {
		text, _ := os.ReadFile(file)
		last := map[string]string{} // the last assignment to each variable
		for _, m := range assignmentLine.FindAllStringSubmatch(string(text), -1) {
			last[m[1]] = m[1] + "=" + m[2] + m[3] + m[4]
		}
		c, _, err := config.Parse(nil, append(slices.Collect(maps.Values(last)), env...))
		if err == nil && slices.ContainsFunc(c.ListenClient, config.IsHTTPS) {
			return c, true
		}
	}
	return config.Config{}, false
}

// localEndpoint returns where a member serves health checks.
func localEndpoint(c *config.Config) (string, error) {
	urls := slices.DeleteFunc(slices.Concat(c.ListenMetrics, c.ListenClient), config.HasPortZero)
	if len(urls) == 0 {
		return "", errors.New("the settings name no URL to listen on, other than with port 0; use --endpoints")
	}
	u, err := url.Parse(urls[0])
	if err != nil {
		return "", err
	}
	if host := u.Hostname(); !unixsocket.Is(u) && (host == "" || net.ParseIP(host).IsUnspecified()) {
		u.Host = net.JoinHostPort("127.0.0.1", u.Port())
	}
	return u.String(), nil
}
