// Package service is the format of the keys below /services (docs/services.md). Members, gateways
// and clients share it, so that they understand the same entries.
//
// The key /services/NAME/ID is an instance of the service NAME. Its value is the address, or empty
// if ID is the address, or a JSON object with an address, a weight, tags and metadata.
package service

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Dir is the directory that has a subdirectory for each service.
const Dir = "/services"

// MarkerRole is a v3 role without users or permissions. It records that v3 has had an instance with a lease,
// because v3 has no directories, and an expired key leaves no trace after a compaction. Unlike a key, a role shows
// in no client's range or watch, and only root can delete it.
const MarkerRole = "witan-services"

// The APIs that an instance can be from.
const (
	V2 = "v2"
	V3 = "v3"
)

// CheckName returns an error if no service can be listed under the name.
func CheckName(name string) error {
	if name == "" || name == "." || name == ".." || name[0] == '_' || strings.Contains(name, "/") {
		return fmt.Errorf("%.40q is not the name of a service, which has no slash and does not start with an underscore", name)
	}
	return nil
}

// Instance is one entry of a service.
type Instance struct {
	ID      string            `json:"id"`      // the key after /services/NAME/
	Address string            `json:"address"` // any text, and never empty
	Host    string            `json:"host"`    // a name or an IP address without brackets; "" if Address has none
	Port    int               `json:"port"`    // 0 if Address has none
	Weight  int               `json:"weight"`  // 0 means that it is draining
	Tags    []string          `json:"tags"`
	Meta    map[string]string `json:"meta"`
	TTL     int64             `json:"ttl,omitempty"` // seconds left; 0 if the key does not expire
	API     string            `json:"api,omitempty"` // that has the key; "" unless the cluster is unified
}

// HasTags reports whether the instance has all of tags. Case does not matter, as in DNS.
func (in Instance) HasTags(tags ...string) bool {
	for _, tag := range tags {
		if !slices.ContainsFunc(in.Tags, func(own string) bool { return strings.EqualFold(own, tag) }) {
			return false
		}
	}
	return true
}

// Service is a directory in Dir, with its instances in the order of their keys.
type Service struct {
	Name      string     `json:"name"`
	Instances []Instance `json:"instances"`
	Down      []Down     `json:"down,omitempty"` // only if the reader asks for them

	// Retired means that the service has no instance, and that an operator has said that it needs none. It is set only
	// if the reader asks what is down.
	Retired bool `json:"retired,omitempty"`
}

// Skipped is a key below Dir that is no instance.
type Skipped struct {
	Key    string `json:"key"`
	Reason string `json:"reason"`
	API    string `json:"api,omitempty"` // as in Instance

	// Cause says why the cluster keeps services in the other API, and how to undo that. It is "" unless IsOpen.
	Cause string `json:"cause,omitempty"`
}

// Explanation returns the reason, followed by the cause.
func (s Skipped) Explanation() string {
	if s.Cause == "" {
		return s.Reason
	}
	return s.Reason + causeSeparator + s.Cause
}

const causeSeparator = ". The cause: "

// OpenV2In finds the Explanation of OpenV2 in the cause of a rejected request. The rejection has the code of any
// missing login, which clients rely on, so only its text tells.
func OpenV2In(rejection string) (Skipped, bool) {
	_, rest, found := strings.Cut(rejection, OpenV2)
	return Skipped{Key: Dir, Reason: OpenV2, API: V2, Cause: strings.TrimPrefix(rest, causeSeparator)}, found
}

// The reasons for leaving out keys that anybody may write. One Skipped stands for all such keys.
// Released clients compare these texts.
const (
	OpenV2       = "the cluster keeps services in v3, and --unprotected-api=v2 lets everybody write v2's keys; register in v3, or remove that flag"
	OpenV3       = "the cluster keeps services in v2, and --unprotected-api=v3 lets everybody write v3's keys; register in v2, or remove that flag"
	OpenToGuests = "the cluster keeps services in v3, and the role guest may write v2's keys below /services; revoke that permission"
)

// HiddenV3 says why a reader of a unified cluster may see no instance of v3. The reader may not learn whether there are any.
const HiddenV3 = "instances in v3 are not listed for this user; with auth in both APIs, only a member's DNS and v3's clients see them"

// HidesV3 reports whether l would lack v3's instances, and has no Skipped that says so.
func (l Listing) HidesV3() bool {
	return l.APIs != nil && !slices.Contains(l.APIs, V3) && !slices.ContainsFunc(l.Skipped, func(s Skipped) bool { return s.Reason == OpenV3 })
}

// IsOpen reports whether s stands for the keys that anybody may write.
func (s Skipped) IsOpen() bool {
	return s.Reason == OpenV2 || s.Reason == OpenV3 || s.Reason == OpenToGuests
}

// ErrSetting is why a v3 key is no instance. It quotes nothing of the value, which may be a secret.
var ErrSetting = errors.New(noLease + `, and its value is not a JSON object with a plain address; ` +
	`if it is an instance, attach a lease or write {"address":"HOST:PORT"}`)

// noLease begins ErrSetting in every release.
const noLease = "it has no lease"

// IsSetting reports whether the key is taken for a setting, which is usually no mistake.
func (s Skipped) IsSetting() bool { return strings.HasPrefix(s.Reason, noLease) }

// Listing is services in the order of their names. It has every change up to Index.
type Listing struct {
	Index    uint64    `json:"index"`
	View     string    `json:"view"` // the reader's permissions and v3's revision, and over HTTP maybe the index: see SplitView
	Services []Service `json:"services"`
	Skipped  []Skipped `json:"skipped"`

	// APIs are those whose readable keys all count as instances. It is nil unless the cluster is unified.
	APIs []string `json:"apis,omitzero"`

	// Drains are the drained hosts that the reader may see. It is nil unless the reader has asked what is down,
	// and the member knows that question.
	Drains []Drain `json:"drains,omitzero"`

	// Partial means that Services has only those that may have changed since the reader's last listing. One that
	// is gone has no instances, and Skipped is empty.
	Partial bool `json:"partial,omitempty"`
}
