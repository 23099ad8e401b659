// Package v3instance tells v3's instances from the settings and secrets that programs for etcd also keep below /services/.
// DNS has no passwords, so a doubtful value is left out.
//
// A host name without a port is the hard case: "1 = pg1.example.edu" is an instance, and "smtp = mx.example.edu" is
// a setting that must get none of the service's traffic. Releases have served both and neither, so only the ID can
// keep the programs of all releases working. Where the ID does not tell, the operator gets a warning.
//
// It is apart from package service, so that the Go client does not depend on the list of public suffixes.
package v3instance

import (
	"encoding/json"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/witan-kv/witan/internal/service"
)

// privateDomains end the names of many private networks, and are on no public list.
var privateDomains = []string{"corp", "home", "intra", "intranet", "localdomain", "private"}

// topLevelDomains end the names that pass for a host under any ID. To accept any ending would let in app.log and john.doe.
var topLevelDomains = []string{"com", "net", "org", "io", "internal", "local", "localhost", "lan", "svc", "consul", "example", "test"}

// Parse is service.Parse for a key of v3, whose value may also be an endpoint of etcd. Without a lease, the value must
// plainly be an address or an instance's JSON.
func Parse(id, value string, leased bool) (service.Instance, error) {
	in, err := service.ParseEndpoint(id, value)
	switch {
	case leased:
		return in, err
	case isInstanceJSON(value):
		if err != nil || isSocket(in.Address) || in.Host != "" && !mayHoldSecret(in.Address) {
			return in, err
		}
	case err != nil || strings.HasPrefix(service.TrimValue(value), "{"):
	case hasPlainAddress(in):
		return in, nil
	case in.Address != in.Host || in.HostKind() != service.NameHost || strings.Contains(id, "/"):
	case isOtherDomain(in.Host) && (id == in.Host || isSerial(id)):
		return in, nil
	case isOtherDomain(in.Host) || strings.Trim(id, decimalDigits) == "":
		return service.Instance{}, service.ErrDoubtful
	}
	return service.Instance{}, service.ErrSetting
}

// isInstanceJSON reports whether value is an object with some fields of an instance or an endpoint, and no others.
func isInstanceJSON(value string) bool {
	var fields map[string]json.RawMessage
	if len(value) > service.MaxValueBytes || json.Unmarshal([]byte(service.TrimValue(value)), &fields) != nil {
		return false
	}
	for name := range fields {
		if !slices.Contains([]string{"address", "weight", "tags", "meta", "Op", "Addr", "Metadata"}, name) {
			return false
		}
	}
	return len(fields) > 0
}

// hasPlainAddress reports whether the address can hardly be anything else.
func hasPlainAddress(in service.Instance) bool {
	switch ip, err := netip.ParseAddr(in.Host); {
	case in.Host == "":
		return isSocket(in.Address)
	case mayHoldSecret(in.Address):
		return false
	case err == nil:
		return !ip.IsUnspecified() // 0.0.0.0 says where to listen
	case in.Port != 0:
		return true
	}
	return !strings.Contains(in.ID, "/") && isPlainDomain(in.Host) // not config/smtp_host
}

// isPlainDomain reports whether host ends in one of topLevelDomains, or looks like db.example.de.
func isPlainDomain(host string) bool {
	labels := strings.Split(strings.TrimSuffix(host, "."), ".")
	last := labels[len(labels)-1]
	isCountry := len(last) == 2 && strings.Trim(last, "abcdefghijklmnopqrstuvwxyz") == ""
	return host == "localhost" || len(labels) > 1 && slices.Contains(topLevelDomains, last) || len(labels) > 2 && isCountry
}

// isOtherDomain reports whether host looks like db.corp or pg1.example.edu. A public ending needs three labels,
// because run.sh and data.zip have such endings too.
func isOtherDomain(host string) bool {
	labels := strings.Split(strings.TrimSuffix(host, "."), ".")
	last := labels[len(labels)-1]
	_, public := publicsuffix.PublicSuffix(last)
	return len(labels) > 1 && slices.Contains(privateDomains, last) || len(labels) > 2 && public
}

const decimalDigits = "0123456789"

// isSerial reports whether id is like 1, pg1 or a, as instances are named and settings seldom are.
func isSerial(id string) bool { return len(id) == 1 || strings.TrimRight(id, decimalDigits) != id }

func isSocket(address string) bool {
	return (strings.HasPrefix(address, "unix:/") || strings.HasPrefix(address, "/") && strings.HasSuffix(address, ".sock")) && !mayHoldSecret(address)
}

// mayHoldSecret reports whether address is a URL with a user, a query, parameters or a fragment, where passwords and tokens go.
func mayHoldSecret(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.User != nil || strings.ContainsAny(address, "?;#"))
}
