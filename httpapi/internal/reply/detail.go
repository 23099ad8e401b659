package reply

// Detail tells programs more about an error than its code, so that they need not match its text.
type Detail struct {
	Reason string
	Keys   []string
}

// appendFields appends d, which may be nil, to the fields of a JSON object.
func (d *Detail) appendFields(b []byte) []byte {
	if d == nil {
		return b
	}
	b = AppendString(append(b, `,"reason":`...), d.Reason)
	b = append(b, `,"keys":[`...)
	for i, key := range d.Keys {
		if i > 0 {
			b = append(b, ',')
		}
		b = AppendString(b, key)
	}
	return append(b, ']')
}
