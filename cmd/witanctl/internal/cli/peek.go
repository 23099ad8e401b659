package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	// peekShare is the part of --timeout that a look-up for a hint may take.
	peekShare    = 4
	maxPeekBytes = 4 << 20
)

// silent returns a copy of the App that neither prints messages nor asks for a password.
func (a *App) silent() *App {
	silent := *a
	silent.Stdin, silent.Stderr = strings.NewReader(""), io.Discard
	return &silent
}

// Peek makes a request whose response is only needed for a hint, and reports whether it has
// decoded one. A caller who is a user sends none: the other API has other users, and would
// record a rejection or count a wrong password.
func (a *App) Peek(ctx context.Context, method, target string, request, response any) bool {
	if a.Connection.Username != "" || a.Connection.Token != "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(a.Connection.Timeout, 2*time.Second)/peekShare)
	defer cancel()
	var body []byte
	if request != nil {
		body, _ = json.Marshal(request) // it has only plain types
	}
	req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
	if err != nil {
		return false
	}
	c, err := a.silent().Cluster(ctx)
	if err != nil {
		return false
	}
	resp, err := c.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK && json.NewDecoder(io.LimitReader(resp.Body, maxPeekBytes)).Decode(response) == nil
}

// Hint prints a hint on standard error, unless it is empty.
func (a *App) Hint(hint string) {
	if hint != "" {
		a.Warnf("Hint: %s", hint)
	}
}

// hintedError is an error that a line with a hint follows.
type hintedError struct {
	error
	hint string
}

func (e hintedError) Unwrap() error { return e.error }

// WithHint makes Run print a hint after err. The error's line and exit code stay as they are.
func WithHint(err error, hint string) error { return hintedError{err, hint} }
