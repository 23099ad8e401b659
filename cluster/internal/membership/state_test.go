package membership

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

func TestEntriesThatAreNotUnderstood(t *testing.T) {
	for entry, cause := range map[string]string{
		`nothing`:                                  "invalid character",
		`{"op":7}`:                                 "cannot unmarshal",
		`{"op":"promote"}`:                         `"promote" is unknown`,
		`{"format":4,"op":"remove"}`:               "format 4 is unknown",
		`{"format":2,"op":"raise","version":99}`:   "cluster version 99 is unknown",
		`{"op":"add","learner":true}`:              `unknown field "learner"`,
		`{"op":"authChange"}`:                      "is empty",
		`{"op":"authChange","auth":{"op":"lock"}}`: `"lock" on users and roles is unknown`,
		`{"op":"authChange","auth":{"op":"putUser","pass":"x"}}`:      `unknown field "pass"`,
		`{"op":"authSeed","authSeed":{"roles":{"r":{"deny":["/"]}}}}`: `unknown field "deny"`,
		`{"format":2,"op":"flatAuthChange"}`:                          "is empty",
		`{"format":2,"op":"flatAuthChange","flatAuth":{"op":"lock"}}`: `"lock" on users and roles is unknown`,
	} {
		_, err := NewState(&datadir.Identity{}).Update(sm.Entry{Index: 7, Cmd: []byte(entry)})
		if !errors.Is(err, strictjson.ErrNotUnderstood) || !strings.Contains(err.Error(), cause) {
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
		`{"format":4,"members":{}}`:                                     "format 4 is unknown",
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
		if cause != "" && (!errors.Is(halted, strictjson.ErrNotUnderstood) || !strings.Contains(halted.Error(), cause)) {
			t.Errorf("%s: got %v, want the cause %q", text, halted, cause)
		}
	}
}

func TestV3AuthInLogAndSnapshot(t *testing.T) {
	const addRole = `{"format":2,"op":"flatAuthChange","flatAuth":{"op":"addRole","role":"r"},`
	s := NewState(&datadir.Identity{})
	for _, step := range []struct {
		entry string
		want  status
	}{
		{addRole + `"nonce":"1"}`, versionTooLow},
		{`{"format":2,"op":"raise","version":2}`, done},
		{`{"format":2,"op":"flatAuthSeed","flatAuthSeed":{"version":5,"tokenKey":"a2V5"}}`, done},
		{`{"format":2,"op":"flatAuthSeed","flatAuthSeed":{"version":9}}`, done}, // and ignored
		{`{"op":"authChange","nonce":"2","auth":{"op":"createRole","name":"r"}}`, authOutdated},
		{`{"op":"authChange","nonce":"3","authVersion":5,"auth":{"op":"createRole","name":"r"}}`, done},
		{addRole + `"nonce":"4","authVersion":5}`, authOutdated},
		{addRole + `"nonce":"5","authVersion":6}`, done},
		{addRole + `"nonce":"5","authVersion":6}`, done}, // sent twice
	} {
		if res, err := s.Update(sm.Entry{Cmd: []byte(step.entry)}); err != nil || status(res.Value) != step.want {
			t.Fatalf("%s: status %d, %v; want %d", step.entry, res.Value, err, step.want)
		}
	}
	var saved bytes.Buffer
	other := NewState(&datadir.Identity{})
	changed := other.Changed()
	if err := errors.Join(s.SaveSnapshot(&saved, nil, nil), other.RecoverFromSnapshot(&saved, nil, nil)); err != nil {
		t.Fatal(err)
	}
	if got := other.Auth(); got.Version() != 7 || len(got.V3.Roles) != 1 || string(got.V3.TokenKey) != "key" {
		t.Errorf("the snapshot has version %d and %s", got.Version(), got.V3.Encode())
	}
	select {
	case <-changed:
	default:
		t.Error("nobody is told to enforce the snapshot's users")
	}
}
