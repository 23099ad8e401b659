package v2groups

import (
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/witan-kv/witan/store"
)

// maxRenewalBytes bounds the values of a write that counts as a renewal, so that bulk data with TTLs does not.
const maxRenewalBytes = 4 << 10

// renewals implements proposal.Renewals. Clients renew a TTL with refresh, or by writing the key again.
type renewals struct{}

func (renewals) Renews(c store.Command) bool {
	return c.HasTTL && !c.Old && len(c.Value)+len(c.PrevValue) <= maxRenewalBytes &&
		(c.Op == store.OpSet || c.Op == store.OpUpdate || c.Op == store.OpCompareAndSwap)
}

// renewed is the outcome of a renewal between members. Texts are bytes, because they need not be UTF-8.
type renewed struct {
	Index   uint64       `json:"index"`
	Code    store.Code   `json:"code"` // of a rejection, or 0
	Cause   []byte       `json:"cause"`
	Action  store.Action `json:"action"`
	Event   uint64       `json:"event"` // its index
	Refresh bool         `json:"refresh"`
	Node    *renewedNode `json:"node"`
	Prev    *renewedNode `json:"prev"`
}

type renewedNode struct {
	Key        []byte `json:"key"`
	Value      []byte `json:"value"`
	Dir        bool   `json:"dir"`
	Created    uint64 `json:"created"`
	Modified   uint64 `json:"modified"`
	HasTTL     bool   `json:"hasTTL"`
	Expiration int64  `json:"expiration"`
	TTL        int64  `json:"ttl"`
}

func encodeNode(n *store.Node) *renewedNode {
	if n == nil {
		return nil
	}
	return &renewedNode{[]byte(n.Key.String()), []byte(n.Value), n.Dir, n.CreatedIndex, n.ModifiedIndex, n.HasTTL, n.Expiration, n.TTL}
}

func (n *renewedNode) decode() *store.Node {
	if n == nil {
		return nil
	}
	return &store.Node{
		Key: store.ParseKey(string(n.Key)), Value: string(n.Value), Dir: n.Dir, CreatedIndex: n.Created, ModifiedIndex: n.Modified,
		HasTTL: n.HasTTL, Expiration: n.Expiration, TTL: n.TTL,
	}
}

func (renewals) Encode(r store.Result) []byte {
	out := renewed{Index: r.Index}
	switch e := r.Event; {
	case r.Err != nil:
		out.Code, out.Cause = r.Err.Code, []byte(r.Err.Cause)
	case e != nil:
		out.Action, out.Event, out.Refresh, out.Node, out.Prev = e.Action, e.Index, e.Refresh, encodeNode(e.Node), encodeNode(e.Prev)
	default:
		return nil // the duplicate of a rejected command; only the first copy has the reason
	}
	b, _ := json.Marshal(out) // numbers and bytes always encode
	return b
}

func (renewals) Decode(b []byte) (store.Result, error) {
	var r renewed
	switch err := json.Unmarshal(b, &r); {
	case err != nil:
		return store.Result{}, err
	case r.Code != 0:
		return store.Result{Index: r.Index, Err: &store.Error{Code: r.Code, Cause: string(r.Cause), Index: r.Index}}, nil
	case r.Node == nil || r.Action < store.ActionCreate || r.Action > store.ActionCompareAndSwap:
		return store.Result{}, errors.New("the outcome of a renewal has no event")
	}
	event := &store.Event{Action: r.Action, Index: r.Event, Refresh: r.Refresh, Node: r.Node.decode(), Prev: r.Prev.decode()}
	return store.Result{Index: r.Index, Event: event}, nil
}

// Unapplied remembers the renewals that this member has acknowledged on the leader's word, until its own
// store has them. A plain read must not miss them. It is safe for concurrent use.
type Unapplied struct {
	highest atomic.Uint64

	mu      sync.Mutex
	indexes map[store.Key]uint64
}

// Add records that key was renewed at index, while the store is at frontier.
func (u *Unapplied) Add(key store.Key, index, frontier uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.highest.Load() <= frontier {
		u.indexes = map[store.Key]uint64{}
	}
	u.indexes[key] = max(index, u.indexes[key])
	u.highest.Store(max(index, u.highest.Load()))
}

// Below reports whether a store at frontier lacks an acknowledged renewal at or below key.
func (u *Unapplied) Below(key store.Key, frontier uint64) bool {
	if u.highest.Load() <= frontier {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for renewed, index := range u.indexes {
		if index > frontier && key.Contains(renewed) {
			return true
		}
	}
	return false
}

// Acknowledged returns the highest index that a client may have seen on this member.
func (k *Keyspace) Acknowledged() uint64 {
	index := k.Frontier()
	for _, g := range k.Groups {
		index = max(index, g.Unapplied.highest.Load())
	}
	return index
}
