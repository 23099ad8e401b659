package v3group

import (
	"encoding/json"

	"github.com/witan-kv/witan/store/flat"
)

// renewals implements proposal.Renewals.
type renewals struct{}

// renewed is the outcome of a flat.KeepAlive between members.
type renewed struct {
	Revision  int64   `json:"revision"`
	TTLs      []int64 `json:"ttls"`
	Duplicate bool    `json:"duplicate"`
}

func (renewals) Renews(cmd flat.Command) bool {
	_, renews := cmd.Op.(flat.KeepAlive)
	return renews
}

func (renewals) Encode(r flat.Result) []byte {
	b, _ := json.Marshal(renewed{r.Revision, r.TTLs, r.Err != nil}) // numbers always encode
	return b
}

func (renewals) Decode(b []byte) (flat.Result, error) {
	var r renewed
	err := json.Unmarshal(b, &r)
	if r.Duplicate {
		return flat.Result{Err: flat.ErrOutcomeUnknown}, err
	}
	return flat.Result{Revision: r.Revision, TTLs: r.TTLs}, err
}
