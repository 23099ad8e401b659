package v3compat

import "google.golang.org/protobuf/encoding/protowire"

// message is an encoded protocol buffer. Its methods append one field.
type message []byte

func (m message) uint(field protowire.Number, v uint64) message {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), v)
}

func (m message) strings(field protowire.Number, values ...string) message {
	for _, v := range values {
		m = protowire.AppendString(protowire.AppendTag(m, field, protowire.BytesType), v)
	}
	return m
}

func (m message) nested(field protowire.Number, v message) message {
	return m.strings(field, string(v))
}
