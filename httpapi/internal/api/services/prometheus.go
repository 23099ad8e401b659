package services

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/service"
)

// labelPrefix starts the names of labels. Prometheus drops __meta_ labels after relabeling.
const labelPrefix = "__meta_witan_"

// toLabel replaces the characters that metadata names may have and label names may not.
var toLabel = strings.NewReplacer("-", "_", ".", "_")

// targetGroup is an element of the response to Prometheus's http_sd.
type targetGroup struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// targetGroups returns a group for each instance that has a host. It is not nil: Prometheus
// needs [] to forget the last target.
func targetGroups(l service.Listing) []targetGroup {
	groups := []targetGroup{}
	for _, s := range l.Services {
		for _, in := range s.Instances {
			if in.Host != "" {
				groups = append(groups, targetGroup{[]string{in.HostPort()}, labels(s.Name, in)})
			}
		}
	}
	return groups
}

func labels(name string, in service.Instance) map[string]string {
	all := map[string]string{
		labelPrefix + "service": name,
		labelPrefix + "id":      in.ID,
		labelPrefix + "address": in.Address,
		labelPrefix + "weight":  strconv.Itoa(in.Weight),
	}
	if in.API != "" {
		all[labelPrefix+"api"] = in.API
	}
	if len(in.Tags) > 0 {
		// With commas at both ends, the regular expression .*,TAG,.* finds any tag.
		all[labelPrefix+"tags"] = "," + strings.Join(in.Tags, ",") + ","
	}
	for _, key := range slices.Sorted(maps.Keys(in.Meta)) { // sorted, because a-b and a_b give the same label
		all[labelPrefix+"meta_"+toLabel.Replace(key)] = in.Meta[key]
	}
	return all
}
