package services

import (
	"fmt"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// evidence is why Policy holds that the cluster keeps services in the guarded API.
type evidence struct {
	kind evidenceKind
	name string // of the role, directory or key
}

type evidenceKind int

const (
	noEvidence evidenceKind = iota
	unreadable
	roleInV2
	directoryInV2
	roleInV3
	markerInV3
	keyInV3
)

// cause returns service.Skipped.Cause. The evidence lies in the guarded API, so only its readers learn the name.
func (r Rights) cause() string {
	name := r.evidence.name
	subject := func(noun string, readable bool) string {
		if readable {
			return fmt.Sprintf("the %s %.200q", noun, name)
		}
		return "a " + noun + " (root and the members' logs get its name)"
	}
	const registers = " may write instances; if it registers none, revoke that permission"
	switch r.evidence.kind {
	case roleInV2:
		return subject("v2 role", r.v2.IsRoot()) + registers
	case roleInV3:
		return subject("v3 role", r.v3.Root()) + registers
	case directoryInV2:
		return subject("v2 directory", r.shows(store.ParseKey(name))) + " is a service; if it is not in use, delete it"
	case keyInV3:
		return subject("v3 key", r.v3.Reads([]byte(name), nil)) + " looks like an instance; if it is a setting, move it out of " + v3Root
	case markerInV3:
		return "the v3 role " + service.MarkerRole + " records that v3 has had an instance; if v3 has no services now, run witanctl v3 role delete " + service.MarkerRole
	case unreadable:
		return "this member cannot read the guarded keys now; try again"
	}
	return ""
}
