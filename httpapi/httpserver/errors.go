package httpserver

import (
	"encoding/json"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/store"
)

// RetryAfter is when memory may have become free for a request that was refused for want of
// it, in seconds: a client that reads nothing is given up after WriteTimeout.
const RetryAfter = "5"

// WriteError answers with an error of the key space's shape (contract §3.1). It
// is for what is wrong before, or after, a member has looked at a request.
func WriteError(w http.ResponseWriter, status int, e *store.Error) {
	body, err := json.Marshal(struct {
		Code    store.Code `json:"errorCode"`
		Message string     `json:"message"`
		Cause   string     `json:"cause,omitempty"`
		Index   uint64     `json:"index"`
	}{e.Code, e.Message(), e.Cause, e.Index})
	if err != nil {
		panic(err) // the type always encodes
	}
	body = append(body, '\n')
	h := w.Header()
	h.Set("X-Etcd-Index", strconv.FormatUint(e.Index, 10))
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // a client that is gone is of no interest
}

// WriteMessage answers with an error of the shape used outside the key space (contract §3.2).
func WriteMessage(w http.ResponseWriter, status int, text string) {
	body, err := json.Marshal(map[string]string{"message": text})
	if err != nil {
		panic(err) // the type always encodes
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(body) // fails only if the client is gone
}
