package peer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// Some refusals can stop a member for good, but an HTTP status alone proves nothing: any server may have got a
// member's address. So such a refusal counts only if the server identifies itself, on the same connection, as
// a member of this cluster. It then counts as the word of that member, whoever was called.

// VerdictError is an ErrExpelled, ErrRecovered, ErrForeignData or ErrTooOld from a member of this cluster.
type VerdictError struct {
	By  uint64 // differs from the member that was called if an address has changed hands
	Err error
}

func (e *VerdictError) Error() string { return e.Err.Error() }

func (e *VerdictError) Unwrap() error { return e.Err }

// errOtherServer means that a peer URL leads to somebody other than the member.
var errOtherServer = errors.New("another server answers")

// checkRefusal returns the error for a response that does not upgrade the connection.
func (t *Transport) checkRefusal(c *call) error {
	refusal := rejection(c.resp)
	if !errors.Is(refusal, ErrExpelled) && !errors.Is(refusal, ErrForeignData) && !errors.Is(refusal, ErrTooOld) {
		return refusal
	}
	status := c.resp.StatusCode
	if c.challenge == "" {
		return fmt.Errorf("%w, with status %d", errOtherServer, status)
	}
	if errors.Is(refusal, ErrForeignData) && c.resp.Header.Get(headerNonce) != c.challenge {
		return ErrProxied // the server has verified the proofs against another nonce than they cover
	}
	if err := c.exchange(http.MethodGet, "/members", http.Header{}); err != nil {
		return err
	}
	h := c.resp.Header
	by, err := parseTarget(h.Get(headerMember))
	if err != nil || c.resp.StatusCode != http.StatusOK || h.Get(headerClusterID) != Target(t.cfg.Cluster) {
		return fmt.Errorf("%w, with status %d", errOtherServer, status)
	}
	// A recovered member rejects all its former peers as removed, even if they are a majority that still runs.
	if own := t.founding(); errors.Is(refusal, ErrExpelled) && own != 0 && h.Get(headerBootstrapID) != Target(own) {
		refusal = ErrRecovered
	}
	return &VerdictError{By: by, Err: refusal}
}

// reportRefusal calls Config.Refused if the failure of a call to a member is a refusal by the other side.
func (t *Transport) reportRefusal(member uint64, err error) {
	if t.cfg.Refused == nil {
		return
	}
	if verdict, ok := errors.AsType[*VerdictError](err); ok {
		t.cfg.Refused(verdict.By, verdict.Err)
	} else if errors.Is(err, ErrOtherCluster) || errors.Is(err, ErrOtherFounding) {
		t.cfg.Refused(member, err)
	}
}

func (t *Transport) founding() uint64 {
	if t.cfg.Founding == nil {
		return 0
	}
	return t.cfg.Founding()
}

// Describe is Dialer.Describe for a member of this cluster, and also finds it at a remembered address. If it finds
// only another member, it describes that one, so the caller must compare Description.Member.
func (t *Transport) Describe(ctx context.Context, member uint64, peerURL string) (Description, error) {
	var described Description
	_, err := t.search(ctx, peerURL, member, http.MethodGet, "/members", http.Header{}, func(c *call) (bool, error) {
		defer c.conn.Close()
		d, err := t.cfg.Dialer.readDescription(c.resp, peerURL)
		if err != nil {
			return false, err
		}
		if own := t.founding(); d.Cluster != Target(t.cfg.Cluster) || own != 0 && d.Founding != 0 && d.Founding != own {
			return false, errOtherServer
		}
		if d.Member == member {
			described = d
			return true, nil
		}
		if described.Cluster == "" {
			described = d
		}
		return false, errOtherServer
	})
	if described.Cluster == "" {
		return Description{}, err
	}
	return described, nil
}
