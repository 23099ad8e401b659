package httpserver

import (
	"encoding/json"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/store"
)

// RetryAfter is the Retry-After, in seconds, of a request that is refused for lack of memory.
// Memory is freed soon: a client that does not read is disconnected after WriteTimeout.
const RetryAfter = "5"

// WriteError responds with an error in the format of /v2/keys (docs/internals/v2-contract.md §3.1). It is
// for middleware and gateways.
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
	_, _ = w.Write(body) // fails only if the client is gone
}

// WriteMessage responds with an error in the format of the routes that do not access keys
// (docs/internals/v2-contract.md §3.2).
func WriteMessage(w http.ResponseWriter, status int, text string) {
	body, err := json.Marshal(map[string]string{"message": text})
	if err != nil {
		panic(err) // the type always encodes
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(body) // fails only if the client is gone
}
