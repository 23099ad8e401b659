package v3instance

import (
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/witan-kv/witan/internal/service"
)

// This file guesses, but never to publish a key. Members up to 0.11.0 published these guesses, so clusters rely on
// such keys to show that they keep services in v3. If they stopped counting, an upgrade would hand those services to
// whoever can write the open API.

// privateDomains end the names of many private networks, and are on no public list.
var privateDomains = []string{"corp", "home", "intra", "intranet", "localdomain", "private"}

// topLevelDomains end the names that pass for a host under any ID. To accept any ending would let in app.log and john.doe.
var topLevelDomains = []string{"com", "net", "org", "io", "internal", "local", "localhost", "lan", "svc", "consul", "example", "test"}

// Resembles reports whether a key is an instance, or has a value that looks like an address.
func Resembles(id, value string, leased bool) bool {
	in, err := service.ParseEndpoint(id, value)
	switch {
	case err != nil || leased:
		return err == nil
	case strings.HasPrefix(service.TrimValue(value), "{"):
		return len(knownFields(value)) > 0 && isPublic(in)
	case hasPlainAddress(in):
		return true
	}
	isBareName := in.Address == in.Host && in.HostKind() == service.NameHost && !strings.Contains(id, "/")
	return isBareName && isOtherDomain(in.Host) && (id == in.Host || isSerial(id))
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
