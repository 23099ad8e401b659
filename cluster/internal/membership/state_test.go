package membership

import (
	"errors"
	"strings"
	"testing"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/stored"
)

func TestEntriesThatAreNotUnderstood(t *testing.T) {
	for entry, cause := range map[string]string{
		`nothing`:                                  "invalid character",
		`{"op":7}`:                                 "cannot unmarshal",
		`{"op":"promote"}`:                         `"promote" is unknown`,
		`{"format":3,"op":"remove"}`:               "format 3 is unknown",
		`{"format":2,"op":"raise","version":99}`:   "cluster version 99 is unknown",
		`{"op":"add","learner":true}`:              `unknown field "learner"`,
		`{"op":"authChange"}`:                      "is empty",
		`{"op":"authChange","auth":{"op":"lock"}}`: `"lock" on users and roles is unknown`,
		`{"op":"authChange","auth":{"op":"putUser","pass":"x"}}`:      `unknown field "pass"`,
		`{"op":"authSeed","authSeed":{"roles":{"r":{"deny":["/"]}}}}`: `unknown field "deny"`,
	} {
		_, err := NewState(&datadir.Identity{}).Update(sm.Entry{Index: 7, Cmd: []byte(entry)})
		if !errors.Is(err, stored.ErrNotUnderstood) || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want the cause %q", entry, err, cause)
		}
		if CheckCommand([]byte(entry)) == nil {
			t.Errorf("%s may enter the log", entry)
		}
	}
}

func TestSnapshotFormats(t *testing.T) {
	for text, cause := range map[string]string{
		`{"members":{},"auth":{"version":3,"enabled":true}}`:            "",
		`{"format":1,"members":{},"auth":{"version":3,"enabled":true}}`: "",
		`{"format":3,"members":{}}`:                                     "format 3 is unknown",
		`{"format":2,"members":{},"version":99}`:                        "cluster version 99 is unknown",
		`{"members":{},"users":{"version":3,"enabled":true}}`:           `unknown field "users"`,
		`{"members":{},"auth":{"version":3,"on":true}}`:                 `unknown field "on"`,
	} {
		s := NewState(&datadir.Identity{})
		var halted error
		_ = s.HaltingStateMachine(func(err error) { halted = err })(0, 0).RecoverFromSnapshot(strings.NewReader(text), nil, nil)
		if cause == "" && (halted != nil || !s.Auth().Enabled()) {
			t.Errorf("%s: got %v and %+v", text, halted, s.Auth())
		}
		if cause != "" && (!errors.Is(halted, stored.ErrNotUnderstood) || !strings.Contains(halted.Error(), cause)) {
			t.Errorf("%s: got %v, want the cause %q", text, halted, cause)
		}
	}
}
