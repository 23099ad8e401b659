package peer

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/internal/formats"
)

// Members authenticate each other by the instance numbers of their data directories: random numbers
// that only the members know. The handshake never sends such a number. Each side sends a nonce, and
// then an HMAC over both nonces that is keyed with its own number. If it knows the other side's
// number, it adds a second HMAC keyed with that one.
//
// The client sends its request twice on one connection. The first response is a 401 with the
// server's nonce (challenges.go).

// Origin identifies the data directory from which a member runs, by its random instance number and
// its count of starts. Members check both before they exchange raft messages, because a member with
// a wiped or older directory has forgotten votes and entries that raft relies on.
type Origin struct {
	Instance uint64 // secret among members
	Boots    uint64
}

const (
	headerCluster = "X-Witan-Cluster"
	headerFrom    = "X-Witan-From"
	headerTo      = "X-Witan-To"
	headerBoots   = "X-Witan-Boots"
	headerNonce   = "X-Witan-Nonce"
	headerOwn     = "X-Witan-Proof"       // that the sender knows its own instance number
	headerOther   = "X-Witan-Proof-Other" // that it knows the receiver's; may be missing

	headerBootstrapID = "X-Witan-Founding" // missing while the sender does not know it
	headerRank        = "X-Witan-Rank"     // a report of package leadrank
	headerVotes       = "X-Witan-Votes"
)

// Claim holds the boot count and the proofs that the other side of a connection has sent.
type Claim struct {
	Boots uint64 // how often it was started from its data directory
	// Founding is its bootstrap id, or 0 if it has sent none. The proofs do not cover it: it guards
	// against mistakes, and members that do not send it must compute the same proofs.
	Founding uint64
	// Release is not covered by the proofs either.
	Release Release
	// Posts says that it takes posts, and sends its proposals to the groups with a store as posts.
	Posts bool
	// URLs are the peer URLs of a member that opens a raft connection, separated by commas. The proofs do not cover them.
	URLs string
	// Votes says that its own table lists it as no learner.
	Votes bool

	transcript transcript
	own, other string
	rank       string
}

// RunsFrom reports whether the other side has proved that instance is its own number.
func (c *Claim) RunsFrom(instance uint64) bool { return c.transcript.proves(c.own, instance, "own") }

// Knows reports whether the other side has proved that it knows instance, this member's number.
func (c *Claim) Knows(instance uint64) bool { return c.transcript.proves(c.other, instance, "other") }

// transcript is the data that a proof covers. Both sides know all of it.
type transcript struct {
	response          bool   // the server makes the proof
	nonces            string // the client's, then the server's
	cluster, from, to uint64 // as in the request
	boots             uint64 // of the side that makes the proof
	request           string // path and query
}

func (s *transcript) prove(instance uint64, whose string) string {
	h := hmac.New(sha256.New, binary.BigEndian.AppendUint64(nil, instance))
	fmt.Fprintf(h, "%s %t %s %s %x %x %x %d %s", raftProtocol, s.response, whose, s.nonces, s.cluster, s.from, s.to, s.boots, s.request)
	return hex.EncodeToString(h.Sum(nil))
}

func (s *transcript) proves(proof string, instance uint64, whose string) bool {
	return instance != 0 && hmac.Equal([]byte(proof), []byte(s.prove(instance, whose)))
}

// sign adds the proofs of the member with origin o to a header. other is the instance number of the
// other side, or 0 if it is unknown.
func (s *transcript) sign(h http.Header, o Origin, other uint64) {
	s.boots = o.Boots
	h.Set(headerBoots, strconv.FormatUint(o.Boots, 10))
	h.Set(headerOwn, s.prove(o.Instance, "own"))
	if other != 0 {
		h.Set(headerOther, s.prove(other, "other"))
	}
}

// claim reads the other side's proofs from a header, without verifying them.
func (s transcript) claim(h http.Header) (*Claim, error) {
	boots, err := strconv.ParseUint(h.Get(headerBoots), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", headerBoots, err)
	}
	s.boots = boots
	founding, _ := parseTarget(h.Get(headerBootstrapID)) // 0 if it is missing
	return &Claim{
		Boots: boots, Founding: founding, Release: releaseOf(h), Posts: h.Get(headerPosts) != "", URLs: h.Get(headerURLs), Votes: h.Get(headerVotes) != "",
		transcript: s, own: h.Get(headerOwn), other: h.Get(headerOther), rank: h.Get(headerRank),
	}, nil
}

// newNonce returns 128 random bits in hexadecimal.
func newNonce() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

var errNonce = errors.New(headerNonce + ": not 32 hexadecimal digits")

func nonceOf(h http.Header) (string, error) {
	nonce := h.Get(headerNonce)
	if b, err := hex.DecodeString(nonce); err != nil || len(b) != 16 {
		return "", errNonce
	}
	return nonce, nil
}

// caller is the client of a handshake, as the server sees it.
type caller struct {
	from, to   uint64
	claim      *Claim
	transcript transcript
}

// challenge returns the caller of a request, with its claim not yet verified. If the request has no
// proof, it responds with 401 and a nonce, and returns nil without an error.
func (t *Transport) challenge(w http.ResponseWriter, r *http.Request) (*caller, error) {
	if r.Header.Get(headerOwn) == "" {
		w.Header().Set(headerNonce, t.challenges.issue(r))
		http.Error(w, "show that you are a member", http.StatusUnauthorized)
		return nil, nil
	}
	cluster, err := parseTarget(r.Header.Get(headerCluster))
	if err != nil || cluster != t.cfg.Cluster {
		return nil, fmt.Errorf("%w: this is %x, not %q", ErrOtherCluster, t.cfg.Cluster, r.Header.Get(headerCluster))
	}
	if groups, _ := strconv.Atoi(r.Header.Get(headerGroups)); groups != 0 && t.cfg.Groups != 0 && groups != t.cfg.Groups {
		return nil, fmt.Errorf("%w: this one has %d groups, not %d", ErrOtherCluster, t.cfg.Groups, groups)
	}
	nonce, err := nonceOf(r.Header)
	if err != nil {
		return nil, err
	}
	mine, err := t.challenges.redeem(r)
	if err != nil {
		return nil, err
	}
	w.Header().Set(headerNonce, mine) // see checkRefusal
	sender := &caller{transcript: transcript{nonces: nonce + mine, cluster: cluster, request: r.URL.RequestURI()}}
	if sender.from, err = parseTarget(r.Header.Get(headerFrom)); err != nil {
		return nil, fmt.Errorf("%s: %w", headerFrom, err)
	}
	if sender.to, err = parseTarget(r.Header.Get(headerTo)); err != nil {
		return nil, fmt.Errorf("%s: %w", headerTo, err)
	}
	sender.transcript.from, sender.transcript.to = sender.from, sender.to
	sender.claim, err = sender.transcript.claim(r.Header)
	return sender, err
}

// signResponse adds this member's proofs to the header of a response.
func (t *Transport) signResponse(sender *caller, h http.Header) {
	sender.transcript.response = true
	sender.transcript.sign(h, t.cfg.Origin, t.instance(sender.from))
	t.describeSelf(h)
}

// describeSelf adds to a header what the cluster id does not cover: the number of groups, the
// release, the rank, and the bootstrap id if it is known.
func (t *Transport) describeSelf(h http.Header) {
	h.Set(headerGroups, strconv.Itoa(t.cfg.Groups))
	release := Release{Supported: formats.Cluster}
	if t.cfg.Release != nil {
		release = t.cfg.Release()
	}
	h.Set(headerRelease, release.encode())
	if ranks := t.cfg.Dialer.Ranks; ranks != nil {
		h.Set(headerRank, ranks.Report())
	}
	if t.cfg.Receive != nil {
		h.Set(headerPosts, "1")
	}
	if t.cfg.Votes != nil && t.cfg.Votes() {
		h.Set(headerVotes, "1")
	}
	if founding := t.founding(); founding != 0 {
		h.Set(headerBootstrapID, Target(founding))
	}
}

// instance returns the instance number of a member, 0 if it is not known.
func (t *Transport) instance(member uint64) uint64 {
	if t.cfg.Instance == nil {
		return 0
	}
	return t.cfg.Instance(member)
}
