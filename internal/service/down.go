package service

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/util/jsonbody"
)

// This file has the format of the hidden keys in which members record down instances and drained hosts. They are
// apart from the instances' values, because released clients take a value with an unknown field for an address.

const (
	// DownName is the directory in a service that has a DownRecord for each ID.
	DownName = "_down"
	// DrainedName is the directory in Dir that has a DrainRecord for each host.
	DrainedName = "_drained"
	// OverridesName is the directory in Dir that has the weights that operators have set.
	OverridesName = "_weights"

	// DownFor is the TTL of a DownRecord.
	DownFor = 24 * time.Hour
	// MaxDown is the most records that a service keeps. Containers have random IDs, and never return.
	MaxDown = 100

	// MaxReasonBytes limits the reason of a down instance or a drain.
	MaxReasonBytes = 256
	// MaxOutputBytes limits the stored output of a check.
	MaxOutputBytes = 1024

	// ReasonExpired is the reason of an instance whose key has expired.
	ReasonExpired = "stopped renewing"
)

// IsDownKey reports whether a cleaned v2 key is the directory of a service's down records, or is in it.
func IsDownKey(key string) bool {
	rest, below := strings.CutPrefix(key, Dir+"/")
	name, rest, _ := strings.Cut(rest, "/")
	child, _, _ := strings.Cut(rest, "/")
	return below && child == DownName && CheckName(name) == nil
}

// IsStateKey reports whether a cleaned v2 key belongs to the down records, the drains or the overrides. Those
// describe the present, so whatever restores or replaces a directory leaves them alone.
func IsStateKey(key string) bool {
	return IsDownKey(key) || strings.HasPrefix(key+"/", Dir+"/"+DrainedName+"/") || strings.HasPrefix(key+"/", Dir+"/"+OverridesName+"/")
}

// Outage says why an instance is down, and since when.
type Outage struct {
	Reason string    `json:"reason"`
	Output string    `json:"output,omitempty"` // of its check, if its owner wants that stored
	Since  time.Time `json:"since"`
}

// Down is an instance that is down, as it was last registered.
type Down struct {
	Instance
	Outage `json:"down"`
}

// DownRecord is the value of Dir/NAME/DownName/ID.
type DownRecord struct {
	Value string `json:"value"` // the instance's last value
	Outage

	WeightSet bool `json:"weightSet,omitempty"` // an operator has set the weight since, so the instance returns with it
	Permanent bool `json:"permanent,omitempty"` // the instance had no TTL
}

// ParseDownRecord returns a record, and the instance in it.
func ParseDownRecord(id, value string) (DownRecord, Instance, error) {
	var r DownRecord
	if err := json.Unmarshal([]byte(value), &r); err != nil {
		return r, Instance{}, err
	}
	in, err := Parse(id, r.Value)
	return r, in, err
}

// ParseDownReport reads the body with which an instance is marked as down: the JSON of a registration, with a reason
// and maybe output. It returns the registration without those.
func ParseDownReport(body string) (registration string, o Outage, err error) {
	const shape = `the body must be a JSON object with a reason, such as {"reason":"HTTP status 503"}`
	var fields map[string]json.RawMessage
	if err := jsonbody.DecodeAnyText([]byte(body), &fields); err != nil { // ParseRegistration checks the text of the rest
		return "", o, fmt.Errorf("%s: %w", shape, err)
	}
	if jsonbody.DecodeAnyText(fields["reason"], &o.Reason) != nil || o.Reason == "" {
		return "", o, errors.New(shape)
	}
	if output := fields["output"]; output != nil && jsonbody.DecodeAnyText(output, &o.Output) != nil {
		return "", o, errors.New(`"output" must be a string`)
	}
	if len(o.Output) > MaxOutputBytes {
		return "", o, fmt.Errorf(`"output" is longer than %d bytes`, MaxOutputBytes)
	}
	if err := CheckReason(o.Reason); err != nil {
		return "", o, err
	}
	delete(fields, "reason")
	delete(fields, "output")
	rest, err := json.Marshal(fields)
	return string(rest), o, err
}

// CheckReason returns an error unless the reason of a down instance or a drain is one short line.
func CheckReason(reason string) error {
	if len(reason) > MaxReasonBytes || !isText(reason) {
		return fmt.Errorf("the reason must be one line of at most %d bytes", MaxReasonBytes)
	}
	return nil
}

// ShortReason returns as much of any text as CheckReason accepts.
func ShortReason(text string) string {
	line := strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
	return strings.ToValidUTF8(line[:min(len(line), MaxReasonBytes)], "")
}

// LastOutput returns as much of the end of a check's output as can be stored, as valid UTF-8.
func LastOutput(output string) string {
	output = strings.ToValidUTF8(strings.TrimSpace(output), "?")
	output = output[max(len(output)-MaxOutputBytes, 0):]
	for output != "" && !utf8.RuneStart(output[0]) {
		output = output[1:]
	}
	return output
}

// Drain is a host whose instances get no traffic.
type Drain struct {
	Host   string    `json:"host"`
	Reason string    `json:"reason"`
	User   string    `json:"user"` // "" without authentication
	Since  time.Time `json:"since"`
}

// DrainRequest is the body of PUT /v2/drains/HOST.
type DrainRequest struct {
	Reason string `json:"reason"`
	Force  bool   `json:"force"`
}

// DrainResult is the response to the start or the end of a drain.
type DrainResult struct {
	Drain
	Instances []DrainedInstance `json:"instances"`
}

// DrainedInstance is an instance on a drained host.
type DrainedInstance struct {
	Service string `json:"service"`
	ID      string `json:"id"`
	Address string `json:"address"`
	Weight  int    `json:"weight"` // that it has without the drain
	Down    bool   `json:"down"`
}

// CheckHost returns an error unless instances can have the host.
func CheckHost(host string) error {
	if parsed, _ := SplitAddress(host); parsed != host || host == "" {
		return fmt.Errorf("%.40q is not a host; give an IP address or a name as the instances have registered it, without a port or brackets", host)
	}
	return nil
}

// HasHost reports whether an instance of s has the host, even one that is down.
func (s Service) HasHost(host string) bool {
	return slices.ContainsFunc(s.Instances, func(in Instance) bool { return in.Host == host }) ||
		slices.ContainsFunc(s.Down, func(in Down) bool { return in.Host == host })
}

// DrainOf returns the drain of an instance's host, if l has one.
func (l Listing) DrainOf(in Instance) (Drain, bool) {
	i := slices.IndexFunc(l.Drains, func(d Drain) bool { return d.Host == in.Host })
	if i < 0 {
		return Drain{}, false
	}
	return l.Drains[i], true
}

// EvadesDrain reports whether an instance gets traffic although its host is drained.
func (l Listing) EvadesDrain(in Instance) bool {
	_, drained := l.DrainOf(in)
	return drained && in.Weight > 0
}

// DrainRecord is the value of Dir/DrainedName/HOST.
type DrainRecord struct {
	Drain

	// Weights has the weight that each instance gets when the drain ends, by NAME/ID.
	Weights map[string]int `json:"weights"`
}

// ParseDrainRecord returns the record of a host. Any value drains the host, so a damaged one cannot let traffic in.
func ParseDrainRecord(host, value string) DrainRecord {
	var r DrainRecord
	if json.Unmarshal([]byte(value), &r) != nil || r.Weights == nil {
		r.Weights = map[string]int{}
	}
	r.Host = host
	return r
}

// WithWeight returns a stored value with another weight.
func WithWeight(id, stored string, weight int) (string, error) {
	patch, err := WeightPatch(weight)
	if err != nil {
		return "", err
	}
	return patch.Apply(id, stored)
}
