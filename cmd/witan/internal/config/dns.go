package config

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/witan-kv/witan/internal/service"
)

// DNS holds the flags of docs/dns.md.
type DNS struct {
	_ section `title:"DNS" env:"WITAN"`

	Listen       string `flag:"listen-dns" help:"HOST:PORT on which to answer DNS queries for services, over UDP and TCP (default none)"`
	Domain       string `flag:"dns-domain" default:"witan" help:"DNS domain of the services, as in NAME.service.DOMAIN"`
	User         string `flag:"dns-user" default:"guest" validate:"required" help:"with authentication enabled, DNS returns only the services that this user may read"`
	PasswordFile string `flag:"dns-password-file" help:"file with the password of --dns-user; only a gateway needs it"`

	MaxStale     time.Duration `flag:"dns-max-stale" help:"answer SERVFAIL after this long without a quorum, such as 5s; with 0, DNS keeps answering"`
	MaxRecords   int           `flag:"dns-max-records" validate:"min=0,max=1000" help:"maximum number of records in an answer, chosen at random according to the weights of the service instances; 0 means no limit"`
	MaxAddresses int           `flag:"dns-max-addresses" validate:"min=0,max=1000" help:"maximum number of A or AAAA records in an answer; 0 means the same as --dns-max-records. Use 1 to spread the load of glibc clients, which sort the addresses and may all pick the same one"`
}

// dnsGuest is the --dns-user that stands for a caller without credentials.
const dnsGuest = "guest"

// maxDomainBytes leaves room in a name for a service and a tag, each of the longest label.
const maxDomainBytes = 100

func (d *DNS) validate() error {
	var errs []error
	if d.Listen != "" {
		_, port, err := net.SplitHostPort(d.Listen)
		if _, portErr := strconv.ParseUint(port, 10, 16); err != nil || portErr != nil {
			errs = append(errs, fmt.Errorf("--listen-dns: %q is not HOST:PORT; write one address, such as 127.0.0.1:8600 or [::1]:8600", d.Listen))
		}
	}
	if name := strings.TrimSuffix(d.Domain, "."); len(name) > maxDomainBytes || !service.IsDomain(name) {
		errs = append(errs, fmt.Errorf("--dns-domain: %.120q is not a domain; write labels of up to 63 letters, digits, '-' and '_', "+
			"with dots between them and at most %d bytes in all", d.Domain, maxDomainBytes))
	}
	if d.MaxStale != 0 && d.MaxStale < time.Second {
		errs = append(errs, fmt.Errorf("--dns-max-stale: %v is too short; the least is 1s, and 0 is for no limit", d.MaxStale))
	}
	if d.PasswordFile != "" && d.User == dnsGuest {
		errs = append(errs, errors.New("--dns-password-file needs --dns-user: guests have no password"))
	}
	return errors.Join(errs...)
}

// UserName returns the user whose permissions DNS has, or "" for those of guests.
func (d *DNS) UserName() string {
	if d.User == dnsGuest {
		return ""
	}
	return d.User
}

// Password reads the password with which a gateway signs in as the user. A guest's is "".
func (d *DNS) Password() (string, error) {
	if d.User == dnsGuest {
		return "", nil
	}
	if d.PasswordFile == "" {
		return "", fmt.Errorf("--dns-user: a gateway has to sign in as %q; put the password into a file, and name that in --dns-password-file", d.User)
	}
	text, err := os.ReadFile(d.PasswordFile)
	if err == nil {
		text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	}
	if err != nil {
		return "", fmt.Errorf("--dns-password-file: %w", err)
	}
	password := strings.TrimRight(string(text), "\r\n")
	if password == "" || strings.ContainsAny(password, "\r\n") {
		return "", fmt.Errorf("--dns-password-file: %s must have one line, which is the password", d.PasswordFile)
	}
	return password, nil
}

// dnsWarnings describes the flags of DNS that are set although it is off.
func (c *Config) dnsWarnings() (warnings []string) {
	for _, name := range []string{"dns-domain", "dns-user", "dns-password-file", "dns-max-stale", "dns-max-records", "dns-max-addresses"} {
		if c.DNS.Listen == "" && c.IsSet(name) {
			warnings = append(warnings, fmt.Sprintf("flag --%s has no effect without --listen-dns", name))
		}
	}
	return warnings
}
