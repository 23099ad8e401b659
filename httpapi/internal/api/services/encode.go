package services

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/service"
)

// This file encodes a list. Reflection would cost as much as reading and parsing the instances, so they are appended
// field by field, as v2's nodes are. TestEncodingFollowsTheTypes keeps that equal to the JSON of their types.

// leastInstanceBytes is about the JSON of an instance without tags and metadata.
const leastInstanceBytes = 128

// encode returns list.body.
func (spec listSpec) encode(l service.Listing) ([]byte, error) {
	if spec.prometheus {
		body, err := json.Marshal(targetGroups(l))
		return append(body, '\n'), err
	}
	body, err := spec.encodeServices(l.Services)
	if err != nil {
		return nil, err
	}
	rest, err := json.Marshal(struct {
		Skipped []service.Skipped `json:"skipped"`
		APIs    []string          `json:"apis,omitzero"`
		Drains  []service.Drain   `json:"drains,omitzero"`
		Partial bool              `json:"partial,omitempty"`
	}{l.Skipped, l.APIs, l.Drains, l.Partial})
	if err != nil {
		return nil, err
	}
	body = append(body, ',')
	body = append(body, rest[len("{"):]...)
	return append(body, '\n'), nil
}

// encodeServices returns the field with all services, or the fields of the one that the query names.
func (spec listSpec) encodeServices(services []service.Service) (b []byte, err error) {
	instances := 0
	for _, s := range services {
		instances += len(s.Instances)
	}
	b = make([]byte, 0, instances*leastInstanceBytes)
	if spec.query.Name != "" {
		if len(services) == 0 {
			return appendServiceFields(b, service.Service{Name: spec.query.Name})
		}
		return appendServiceFields(b, services[0])
	}
	b = append(b, `"services":[`...)
	for i, s := range services {
		b = append(appendComma(b, i), '{')
		if b, err = appendServiceFields(b, s); err != nil {
			return nil, err
		}
		b = append(b, '}')
	}
	return append(b, ']'), nil
}

func appendServiceFields(b []byte, s service.Service) ([]byte, error) {
	b = reply.AppendString(append(b, `"name":`...), s.Name)
	b = append(b, `,"instances":[`...)
	for i := range s.Instances {
		b = appendInstance(appendComma(b, i), &s.Instances[i])
	}
	b = append(b, ']')
	if len(s.Down) > 0 {
		down, err := json.Marshal(s.Down)
		if err != nil {
			return nil, err
		}
		b = append(b, `,"down":`...)
		b = append(b, down...)
	}
	if s.Retired {
		b = append(b, `,"retired":true`...)
	}
	return b, nil
}

func appendInstance(b []byte, in *service.Instance) []byte {
	b = reply.AppendString(append(b, `{"id":`...), in.ID)
	b = reply.AppendString(append(b, `,"address":`...), in.Address)
	b = reply.AppendString(append(b, `,"host":`...), in.Host)
	b = strconv.AppendInt(append(b, `,"port":`...), int64(in.Port), 10)
	b = strconv.AppendInt(append(b, `,"weight":`...), int64(in.Weight), 10)
	b = append(b, `,"tags":[`...)
	for i, tag := range in.Tags {
		b = reply.AppendString(appendComma(b, i), tag)
	}
	b = appendMeta(append(b, `],"meta":`...), in.Meta)
	if in.TTL != 0 {
		b = strconv.AppendInt(append(b, `,"ttl":`...), in.TTL, 10)
	}
	if in.API != "" {
		b = reply.AppendString(append(b, `,"api":`...), in.API)
	}
	return append(b, '}')
}

func appendMeta(b []byte, meta map[string]string) []byte {
	names := make([]string, 0, service.MaxMeta) // on the stack
	for name := range meta {
		names = append(names, name)
	}
	slices.Sort(names)
	b = append(b, '{')
	for i, name := range names {
		b = reply.AppendString(appendComma(b, i), name)
		b = reply.AppendString(append(b, ':'), meta[name])
	}
	return append(b, '}')
}

// appendComma separates element i from the one before.
func appendComma(b []byte, i int) []byte {
	if i == 0 {
		return b
	}
	return append(b, ',')
}
