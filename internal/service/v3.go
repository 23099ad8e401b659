package service

import (
	"encoding/json"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// This file tells v3's instances from the settings and secrets that programs for etcd also keep below /services/.
// DNS has no passwords, so a doubtful value is a setting.

// ErrSetting is why a v3 key is no instance. It quotes nothing of the value, which may be a secret.
var ErrSetting = errors.New("it has no lease, and its value is not plainly an address; if it is an instance, attach a lease or write HOST:PORT")

// topLevelDomains end the names that pass for a host without a port. To accept any ending would let in app.log and john.doe.
var topLevelDomains = []string{"com", "net", "org", "io", "internal", "local", "localhost", "lan", "svc", "consul", "example", "test"}

// ParseV3 is Parse for a key of v3, whose value may also be an endpoint of etcd. Without a lease, the value must
// plainly be an address or an instance's JSON.
func ParseV3(id, value string, leased bool) (Instance, error) {
	in, err := parseEndpoint(id, value)
	switch {
	case leased:
		return in, err
	case isInstanceJSON(value):
		if err != nil || isSocket(in.Address) || in.Host != "" && !mayHoldSecret(in.Address) {
			return in, err
		}
	case err == nil && !strings.HasPrefix(trimValue(value), "{") && in.hasPlainAddress():
		return in, nil
	}
	return Instance{}, ErrSetting
}

// isInstanceJSON reports whether value is an object with some fields of an instance or an endpoint, and no others.
func isInstanceJSON(value string) bool {
	var fields map[string]json.RawMessage
	if len(value) > MaxValueBytes || json.Unmarshal([]byte(trimValue(value)), &fields) != nil {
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
func (in Instance) hasPlainAddress() bool {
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

func isSocket(address string) bool {
	return (strings.HasPrefix(address, "unix:/") || strings.HasPrefix(address, "/") && strings.HasSuffix(address, ".sock")) && !mayHoldSecret(address)
}

// mayHoldSecret reports whether address is a URL with a user, a query, parameters or a fragment, where passwords and tokens go.
func mayHoldSecret(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.User != nil || strings.ContainsAny(address, "?;#"))
}
