package pubsub

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

const (
	secretVariable = "WITANCTL_WEBHOOK_SECRET" //nolint:gosec // the name of a variable
	secretHint     = "make one with: echo whsec_$(openssl rand -base64 32)"

	// The sizes of a secret that Standard Webhooks allows.
	minSecret, maxSecret = 24, 64

	postTimeout   = 30 * time.Second
	maxRetryAfter = time.Hour
	maxResponse   = 64 << 10 // is read, so that the connection can be used again
)

// webhook posts messages as https://www.standardwebhooks.com specifies, with symmetric signatures.
type webhook struct {
	url, topic string
	secrets    [][]byte
	client     http.Client
}

func newWebhook(target, secretFile, topic string) (*webhook, error) {
	// No message shows the URL, which may hold a token.
	if u, err := url.Parse(target); err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, cli.Usagef("--post needs a URL such as https://example.com/hook")
	}
	secrets, err := readSecrets(secretFile)
	if err != nil {
		return nil, err
	}
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &webhook{url: target, topic: topic, secrets: secrets, client: http.Client{CheckRedirect: noRedirect}}, nil
}

// readSecrets returns the secrets in a file, or else in the environment. There are several while
// one replaces another.
func readSecrets(file string) (secrets [][]byte, err error) {
	text := os.Getenv(secretVariable)
	if file != "" {
		if text, err = cli.ReadTextFile(file); err != nil {
			return nil, fmt.Errorf("--secret-file: %w", err)
		}
	}
	for i, word := range strings.Fields(text) {
		encoded, prefixed := strings.CutPrefix(word, "whsec_")
		secret, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
		if !prefixed || err != nil || len(secret) < minSecret || len(secret) > maxSecret {
			return nil, cli.Usagef("secret %d of %s is not whsec_ followed by %d to %d bytes in base64; %s",
				i+1, cmp.Or(file, secretVariable), minSecret, maxSecret, secretHint)
		}
		secrets = append(secrets, secret)
	}
	if len(secrets) == 0 {
		return nil, cli.Usagef("--post needs a secret in %s; %s", cmp.Or(file, "--secret-file or "+secretVariable), secretHint)
	}
	return secrets, nil
}

// sign returns the header webhook-signature.
func sign(secrets [][]byte, id, timestamp, body string) string {
	signatures := make([]string, len(secrets))
	for i, secret := range secrets {
		mac := hmac.New(sha256.New, secret)
		fmt.Fprint(mac, id, ".", timestamp, ".", body)
		signatures[i] = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	return strings.Join(signatures, " ")
}

// send makes one attempt. Its id is the same each time, and its timestamp is new.
func (w *webhook) send(ctx context.Context, m *recipe.Message) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url, strings.NewReader(m.Value))
	if err != nil {
		return err
	}
	id, timestamp := "msg_"+m.ID, fmt.Sprint(time.Now().Unix())
	req.Header.Set("Webhook-Id", id)
	req.Header.Set("Webhook-Timestamp", timestamp)
	req.Header.Set("Webhook-Signature", sign(w.secrets, id, timestamp, m.Value))
	req.Header.Set("Witan-Topic", (&url.URL{Path: w.topic}).EscapedPath())
	req.Header.Set("Content-Type", contentType(m.Value))
	req.Header.Set("User-Agent", "witanctl")
	resp, err := w.client.Do(req)
	if err != nil {
		return deliveryError{error: cmp.Or(context.Cause(ctx), errors.Unwrap(err), err)} // without the URL
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, maxResponse) // only the status counts
	err = errors.New(strings.TrimSpace(fmt.Sprint("the receiver answered ", resp.StatusCode, " ", http.StatusText(resp.StatusCode))))
	switch {
	case resp.StatusCode/100 == 2:
		return nil
	case resp.StatusCode == http.StatusGone:
		return cli.Failf(cli.ExitFailure, "message %s: %w, so it wants no more messages", m.ID, err)
	case resp.StatusCode/100 == 3:
		err = fmt.Errorf("%w, and no redirect is followed", err)
	}
	return deliveryError{err, retryAfter(resp.Header.Get("Retry-After"), time.Now())}
}

func contentType(body string) string {
	switch {
	case !utf8.ValidString(body):
		return "application/octet-stream"
	case json.Valid([]byte(body)) && strings.ContainsAny(strings.TrimSpace(body)[:1], "{["):
		return "application/json"
	}
	return "text/plain; charset=utf-8"
}

// retryAfter returns the time that a header Retry-After asks for, in seconds or as a date, or 0.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 31); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if date, err := http.ParseTime(header); err == nil {
		return min(max(date.Sub(now), 0), maxRetryAfter)
	}
	return 0
}
