package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const storePath = "/store"

// StoreRequest asks for a copy of a group's store. The handler must verify Claim.
type StoreRequest struct {
	Member uint64
	Claim  *Claim
	Group  int
}

// FetchStore asks the member at a URL for a snapshot of a group's store. The caller must close the
// reader, and must detect a truncated snapshot by its content. The error is a *RefusedError if
// retrying would not help.
func (t *Transport) FetchStore(ctx context.Context, peerURL string, group int) (io.ReadCloser, error) {
	c, err := t.search(ctx, peerURL, 0, http.MethodPost, storePath+"?group="+strconv.Itoa(group), http.Header{}, func(c *call) (bool, error) {
		if err := t.checkStoreResponse(c); err != nil {
			return false, fmt.Errorf("store of group %d: %w", group, err)
		}
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	return &storeReader{c, context.AfterFunc(ctx, func() { c.conn.Close() })}, c.conn.SetDeadline(time.Time{})
}

// checkStoreResponse checks that a response has a store, and that it comes from a member.
func (t *Transport) checkStoreResponse(c *call) error {
	if c.resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(c.resp.Body, 1024)) // only for the error message
		reason := strings.TrimSpace(string(text))
		if c.resp.StatusCode == http.StatusConflict {
			return &RefusedError{reason}
		}
		return fmt.Errorf("%s: %s", c.resp.Status, reason)
	}
	claim, err := c.transcript.claim(c.resp.Header)
	if err != nil {
		return err
	}
	if !claim.Knows(t.cfg.Origin.Instance) {
		return &RefusedError{"whoever answers there does not know this member"}
	}
	return nil
}

// storeReader is the body of a response to FetchStore.
type storeReader struct {
	c    *call
	stop func() bool
}

func (f *storeReader) Read(b []byte) (int, error) { return f.c.resp.Body.Read(b) }

func (f *storeReader) Close() error {
	f.stop()
	return f.c.conn.Close()
}

// serveStore responds to POST /store. An error after the first byte aborts the connection.
func serveStore(t *Transport, send func(context.Context, StoreRequest, io.Writer) error) http.HandlerFunc {
	slots := make(semaphore, maxConcurrent)
	return func(w http.ResponseWriter, r *http.Request) {
		sender, err := t.challenge(w, r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
		if sender == nil || err != nil {
			return
		}
		group, err := strconv.Atoi(r.URL.Query().Get("group"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		release, ok := slots.acquire(w, r)
		if !ok {
			return
		}
		defer release()
		out := &storeWriter{ResponseWriter: w, begin: func() { t.signResponse(sender, w.Header()) }}
		err = send(r.Context(), StoreRequest{Member: sender.from, Claim: sender.claim, Group: group}, out)
		switch {
		case err == nil:
		case out.begun:
			panic(http.ErrAbortHandler)
		case errors.As(err, new(*RefusedError)):
			http.Error(w, err.Error(), http.StatusConflict)
		default:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}

// storeWriter writes a store to a response, for as long as the caller reads. It signs the response
// at the first write, so that a rejected caller gets no proof.
type storeWriter struct {
	http.ResponseWriter
	begin func() // called before the first byte
	begun bool
}

func (s *storeWriter) Write(b []byte) (int, error) {
	if !s.begun {
		s.begin()
		s.begun = true
	}
	return patientWriter{s.ResponseWriter, http.NewResponseController(s.ResponseWriter).SetWriteDeadline}.Write(b)
}
