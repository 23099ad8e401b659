// Package v3instance tells v3's instances from the settings and secrets that programs for etcd also keep below /services/.
// No form of a bare value proves an instance: redis:7 is a host and a port, and also an image. So a key needs a
// lease, or a value that names its address as such.
//
// It is apart from package service, so that the Go client does not depend on the list of public suffixes.
package v3instance

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/service"
)

// Parse is service.Parse for a key of v3, whose value may also be an endpoint of etcd. Without a lease, the value must
// be a JSON object with an address and no unknown field. Otherwise the error is service.ErrSetting.
func Parse(id, value string, leased bool) (service.Instance, error) {
	in, err := service.ParseEndpoint(id, value)
	if leased || (namesAddress(value) && (err != nil || isPublic(in))) {
		return in, err
	}
	return service.Instance{}, service.ErrSetting
}

// namesAddress reports whether value has only known fields, and one of them is an address. An empty "address" would
// make the ID the address.
func namesAddress(value string) bool {
	fields := knownFields(value)
	address, _ := fields["address"].(string)
	return fields["Addr"] != nil || strings.TrimSpace(address) != ""
}

// knownFields returns the fields of a JSON object, or nil unless all are those of an instance or an endpoint.
func knownFields(value string) (fields map[string]any) {
	if len(value) > service.MaxValueBytes || json.Unmarshal([]byte(service.TrimValue(value)), &fields) != nil {
		return nil
	}
	for name := range fields {
		if !slices.Contains([]string{"address", "weight", "tags", "meta", "Op", "Addr", "Metadata"}, name) {
			return nil
		}
	}
	return fields
}

// isPublic reports whether an address is a socket or has a host, and holds no secret. DNS has no passwords.
func isPublic(in service.Instance) bool {
	return isSocket(in.Address) || (in.Host != "" && !mayHoldSecret(in.Address))
}

func isSocket(address string) bool {
	return (strings.HasPrefix(address, "unix:/") || strings.HasPrefix(address, "/") && strings.HasSuffix(address, ".sock")) && !mayHoldSecret(address)
}

// mayHoldSecret reports whether address is a URL with a user, a query, parameters or a fragment, where passwords and tokens go.
func mayHoldSecret(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.User != nil || strings.ContainsAny(address, "?;#"))
}
