package coordinate

import (
	"cmp"
	"net"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
)

const advertiseHostVariable = "WITANCTL_ADVERTISE_HOST"

// omitsHost matches ":8080" and "http://:8080/path". Its groups are the scheme with "://", the port and the rest.
var omitsHost = regexp.MustCompile(`^([a-z][a-z0-9+.-]*://)?:(\d+)([/?].*)?$`)

// advertiseHost is the host of the addresses that omit theirs, or "".
type advertiseHost string

func (h *advertiseHost) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar((*string)(h), "advertise-host", "", "`HOST` of the addresses and check URLs that omit theirs, as in :8080; also set by "+advertiseHostVariable)
}

// resolve applies the variable, and checks the result.
func (h *advertiseHost) resolve() error {
	host := cmp.Or(string(*h), strings.TrimSpace(os.Getenv(advertiseHostVariable)))
	if host == "" {
		return nil
	}
	if err := service.CheckHost(host); err != nil || net.ParseIP(host).IsUnspecified() {
		return cli.Usagef("--advertise-host or %s must be this machine's IP address or name, without a port or brackets, not %.40q", advertiseHostVariable, host)
	}
	*h = advertiseHost(host)
	return nil
}

// complete returns an address or a URL with h in place of an omitted host.
func (h advertiseHost) complete(address string) string {
	parts := omitsHost.FindStringSubmatch(address)
	if parts == nil {
		return address
	}
	return parts[1] + net.JoinHostPort(string(h), parts[2]) + parts[3]
}

// completeCheck is complete for a check, and leaves a command alone.
func (h advertiseHost) completeCheck(c *healthCheck) {
	if c.scheme() != "" {
		c.target = h.complete(c.target)
	}
}
