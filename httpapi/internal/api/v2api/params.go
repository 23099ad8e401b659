package v2api

import (
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// params are the validated parameters of a request to /v2/keys. All are validated for every method,
// although each method uses only some (docs/internals/v2-contract.md §1.4).
type params struct {
	prevIndex        uint64 // 0 = no condition
	prevValue        string // "" = no condition
	waitIndex        uint64
	recursive        bool
	wait             bool
	stream           bool
	quorum           bool
	dir              bool
	noValueOnSuccess bool
	refresh          bool
	value            string
	ttl              int64
	hasTTL           bool
	prevExist        bool // if hasPrevExist
	hasPrevExist     bool
	seen             uint64 // the request's X-Etcd-Index (docs/internals/design.md §3)
	base64           bool   // of a write: its response shows values in base64
	read             readOptions
}

// parseParams reads the parameters of r and checks them in the contract's
// order. The error is a *reply.V2Error.
func (s *Server) parseParams(r *http.Request) (params, error) {
	if r.Method == http.MethodGet && r.URL.RawQuery == "" && r.Header[reply.HeaderIndex] == nil {
		return params{}, nil // the most common request has nothing to parse
	}
	f := parseForm(r)
	p := params{
		prevIndex: f.uint(paramPrevIndex),
		waitIndex: f.uint(paramWaitIndex),
		recursive: f.bool(paramRecursive),
	}
	f.bool(paramSorted) // listings are always sorted
	p.wait = f.bool(paramWait)
	p.dir = f.bool(paramDir)
	p.quorum = f.bool(paramQuorum)
	p.stream = f.bool(paramStream)
	if p.wait && r.Method != http.MethodGet {
		f.fail(apierror.V2InvalidField, `"wait" can only be used with GET requests`)
	}
	p.prevValue = f.values[paramPrevValue]
	if f.given[paramPrevValue] && p.prevValue == "" {
		f.fail(apierror.V2PrevValueRequired, `"prevValue" cannot be empty`)
	}
	p.noValueOnSuccess = f.bool(paramNoValueOnSuccess)
	p.ttl, p.hasTTL = f.seconds(paramTTL)
	p.prevExist, p.hasPrevExist = f.option(paramPrevExist)
	p.refresh, _ = f.option(paramRefresh)
	p.value = f.values[paramValue]
	if p.refresh && p.value != "" {
		f.fail(apierror.V2RefreshValue, "A value was provided on a refresh")
	}
	if p.refresh && !p.hasTTL {
		f.fail(apierror.V2RefreshTTLNeeded, "No TTL value set")
	}
	p.seen = f.seen(r.Header)
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		f.parseKeyRead(r, &p)
	} else {
		f.parseKeyWrite(r, &p)
	}
	if f.err != nil {
		return params{}, f.err
	}
	if rejected := s.checkSizes(p.value, p.prevValue); rejected != nil {
		return params{}, rejected
	}
	return p, nil
}

// seen returns the request's X-Etcd-Index: the highest index that the client has seen. etcd ignores
// this header in requests.
func (f *form) seen(h http.Header) uint64 {
	values := h[reply.HeaderIndex]
	if len(values) == 0 {
		return 0
	}
	n, err := strconv.ParseUint(values[0], 10, 64)
	if err != nil {
		f.fail(apierror.V2IndexNaN, "invalid value for "+strconv.Quote(reply.HeaderIndex))
	}
	return n
}

// checkSizes enforces Config.MaxValueBytes. The limit applies to prevValue too, which is also
// written to the raft log.
func (s *Server) checkSizes(value, prevValue string) *reply.V2Error {
	const cause = "the %s is %d bytes, more than --max-value-bytes %d allows"
	switch limit := s.config.MaxValueBytes; {
	case len(value) > limit:
		return tooLarge(cause, paramNames[paramValue], len(value), limit)
	case len(prevValue) > limit:
		return tooLarge(cause, paramNames[paramPrevValue], len(prevValue), limit)
	}
	return nil
}

// tooLarge rejects a value or a batch that is longer than the server allows.
func tooLarge(format string, args ...any) *reply.V2Error {
	e := reply.V2Errorf(apierror.V2InvalidForm, format, args...)
	e.Status = http.StatusRequestEntityTooLarge
	return e
}
