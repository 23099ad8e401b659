package main

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// mapStore is a store that a test can damage.
type mapStore struct {
	keys   map[string]string
	putErr error
}

func (s *mapStore) put(_ context.Context, key, value string) error {
	if s.putErr == nil {
		s.keys[key] = value
	}
	return s.putErr
}

func (s *mapStore) list(context.Context) (map[string]string, error) { return s.keys, nil }

func TestLedgerFindsLostWrites(t *testing.T) {
	const second, unacknowledged = keyPrefix + "000002", keyPrefix + "000004"
	for name, tt := range map[string]struct {
		damage func(map[string]string)
		want   string // a part of the error
	}{
		"intact":                 {func(map[string]string) {}, ""},
		"unacknowledged applied": {func(keys map[string]string) { keys[unacknowledged] = "value-4" }, ""},
		"key missing":            {func(keys map[string]string) { delete(keys, second) }, "1 of 3 acknowledged writes are lost, the first being " + second},
		"wrong value":            {func(keys map[string]string) { keys[second] = "value-1" }, "1 of 3"},
		"all missing":            {func(keys map[string]string) { clear(keys) }, "3 of 3"},
	} {
		t.Run(name, func(t *testing.T) {
			written, s := newLedger(), &mapStore{keys: map[string]string{}}
			for range 3 {
				if err := written.write(t.Context(), s); err != nil {
					t.Fatal(err)
				}
			}
			s.putErr = errors.New("timeout")
			if err := written.write(t.Context(), s); !errors.Is(err, s.putErr) {
				t.Fatalf("a failed write returns %v", err)
			}
			tt.damage(s.keys)

			n, err := written.verify(t.Context(), s)
			if tt.want == "" {
				if err != nil || n != 3 {
					t.Errorf("verify returns %d, %v, want 3 writes", n, err)
				}
			} else if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("verify returns %v, want %q", err, tt.want)
			}
		})
	}
}
