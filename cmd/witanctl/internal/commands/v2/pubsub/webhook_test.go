package pubsub

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/witan-kv/witan/openapi/client/recipe"
)

// The test vector that the libraries of Standard Webhooks share.
const (
	vectorSecret    = "whsec_" + "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	vectorSignature = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
)

func TestSecrets(t *testing.T) {
	t.Setenv(secretVariable, "the file has precedence")
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(vectorSecret + "\r\n")
	for _, c := range []struct{ text, want string }{
		{vectorSecret, vectorSignature},
		{"\ufeff" + vectorSecret + " \r\n\r\n", vectorSignature},
		{utf16, vectorSignature},
		{vectorSecret + "\n" + vectorSecret + "\n", vectorSignature + " " + vectorSignature},
		{"\n", "needs a secret"},
		{strings.TrimPrefix(vectorSecret, "whsec_"), "secret 1 of"},
		{vectorSecret + "\nwhsec_c2hvcnQ=", "secret 2 of"},
	} {
		file := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		secrets, err := readSecrets(file)
		got := sign(secrets, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", `{"test": 2432232314}`)
		if err == nil && got != c.want || err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "MfKQ")) {
			t.Errorf("%q: got %q and %v, want %q", c.text, got, err, c.want)
		}
	}
}

func TestWebhook(t *testing.T) {
	t.Setenv(secretVariable, vectorSecret)
	var hook *webhook
	ctx, giveUp := context.WithCancelCause(t.Context())
	defer giveUp(nil)
	// The message is the status to respond with.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Path != "/hook" || r.Header.Get("Witan-Topic") != "a/%C3%A9%0A" ||
			r.Header.Get("Webhook-Signature") != sign(hook.secrets, "msg_7", r.Header.Get("Webhook-Timestamp"), string(body)) {
			t.Errorf("unexpected request for %s: %v", r.URL, r.Header)
		}
		status, err := strconv.Atoi(string(body))
		if err != nil {
			giveUp(errors.New("too slow"))
			<-r.Context().Done()
			return
		}
		w.Header().Set("Location", "/elsewhere")
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(status)
	}))
	defer server.Close()
	hook, err := newWebhook(server.URL+"/hook?token=hidden", "", "a/é\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ message, want string }{
		{"204", "<nil>"},
		{"429", "retry after 7s: the receiver answered 429 Too Many Requests"},
		{"307", "retry after 7s: the receiver answered 307 Temporary Redirect, and no redirect is followed"},
		{"410", "message 7: the receiver answered 410 Gone, so it wants no more messages"},
		{"hang", "retry after 0s: too slow"},
	} {
		err := hook.send(ctx, &recipe.Message{ID: "7", Value: c.message})
		got := fmt.Sprint(err)
		if failed, ok := errors.AsType[deliveryError](err); ok {
			got = fmt.Sprintf("retry after %s: %s", failed.retryAfter, got)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.message, got, c.want)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	for header, want := range map[string]time.Duration{
		"": 0, "soon": 0, "-1": 0, "120": 2 * time.Minute, "99999999999999999999": maxRetryAfter,
		"Wed, 01 Jan 2020 00:00:30 GMT": 30 * time.Second, "Tue, 31 Dec 2019 00:00:00 GMT": 0,
	} {
		if got := retryAfter(header, now); got != want {
			t.Errorf("%q: got %s, want %s", header, got, want)
		}
	}
}

func TestContentType(t *testing.T) {
	for body, want := range map[string]string{` {"a":1}`: "application/json", "[": "text/plain", "1": "text/plain", "": "text/plain", "\xff": "application/octet-stream"} {
		if got := contentType(body); !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %s, want %s", body, got, want)
		}
	}
}

func TestBackOff(t *testing.T) {
	var f failures
	for i, want := range []time.Duration{20, 40, 60, 60, 20} {
		id := fmt.Sprint(i / 4) // the last is another message
		if got := f.add(id, 20*time.Second); got < want*time.Second || got > want*time.Second*5/4 {
			t.Errorf("failure %d: got %s, want %d s and up to a quarter more", i, got, want)
		}
	}
}
