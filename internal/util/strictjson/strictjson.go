// Package strictjson decodes the JSON that witan keeps on disk and in raft logs.
//
// encoding/json ignores fields that it does not know. In stored state such a field may be the one
// that says "auth is enabled", so this package rejects what it cannot represent in full.
package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// ErrNotUnderstood is wrapped by the errors for stored state that this build cannot read in full.
var ErrNotUnderstood = errors.New("this version of witan does not understand it; use the version that wrote it, or a later one")

// NotUnderstood returns an error that wraps ErrNotUnderstood and names the cause.
func NotUnderstood(cause error) error { return fmt.Errorf("%w: %w", cause, ErrNotUnderstood) }

// Format is embedded in a stored object to give it a version. Releases up to 0.2.0 neither write
// nor read the field, and their objects count as format 1.
type Format struct {
	Format int `json:"format,omitempty"`
}

// Decode reads one JSON value into v. It fails for a field that v lacks, and for data after the value.
func Decode(data []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return NotUnderstood(err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return NotUnderstood(errors.New("data follows the JSON value"))
	}
	return nil
}

// DecodeFormat is Decode for an object that embeds Format. It fails for a format above newest.
func DecodeFormat(data []byte, v any, newest int) error {
	var f Format
	if err := json.Unmarshal(data, &f); err != nil {
		return NotUnderstood(err)
	}
	if f.Format < 0 || f.Format > newest {
		return NotUnderstood(fmt.Errorf("format %d is unknown (the newest known is %d)", f.Format, newest))
	}
	return Decode(data, v)
}
