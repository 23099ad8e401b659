package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/util/timefmt"
)

// ErrTimeIgnored means that a server has responded to a read at a time with the present.
var ErrTimeIgnored = errors.New("reading at a time needs witan, and the endpoint that responded is another server; give an index or a revision")

// IndexAt returns the index that shows key, and all below it, as they were at a time. The key need not have existed.
// With several groups the index holds only for the key's top-level directory. A zero time means now. Witan only.
func (c *Client) IndexAt(ctx context.Context, key string, at time.Time) (uint64, error) {
	r, err := c.Get(ctx, key, &GetOptions{AtTime: at, Limit: 1, KeysOnly: true, Unknown: new([]string)})
	if e, ok := errors.AsType[*Error](err); ok && IsMissing(err) {
		return e.Index, nil
	}
	return orZero(r).Index, err
}

// allowPartial lets a read of the past succeed though some keys are unknown, if the caller will learn of those.
func (o GetOptions) allowPartial(req request) request {
	if req.err == nil && o.Unknown != nil && (o.AtIndex > 0 || !o.AtTime.IsZero()) {
		req.URL.RawQuery += "&partial=true"
	}
	return req
}

// Cause says why the past at or below a key is unknown. A greater cause includes the lesser ones.
type Cause int

// The causes.
const (
	CauseExpiring Cause = iota - 1 // only keys with a TTL are missing
	CauseUnkept                    // the key is rewritten all the time, has lost its TTL or holds queues and the like; or the member does not say
	CauseLost                      // versions were evicted or forgotten
)

// Causes has the cause for each key of [GetOptions.Unknown].
type Causes map[string]Cause

// note keeps the worst cause of a key. A word of a later release counts as a loss.
func (c *Causes) note(key, word string) {
	cause, known := map[string]Cause{"expiring": CauseExpiring, "unkept": CauseUnkept, "": CauseUnkept}[word]
	if !known {
		cause = CauseLost
	}
	if *c == nil {
		*c = Causes{}
	}
	if before, noted := (*c)[key]; !noted || cause > before {
		(*c)[key] = cause
	}
}

func (o GetOptions) noteUnknown(h http.Header) {
	if o.Unknown == nil {
		return
	}
	words := h.Get("X-Witan-Unknown-Causes")
	for escaped := range strings.SplitSeq(h.Get("X-Witan-Unknown"), ",") {
		key, err := url.PathUnescape(escaped)
		if err != nil {
			key = "/" // it could be any key
		}
		var word string
		if word, words, _ = strings.Cut(words, ","); key != "" && o.Causes != nil {
			o.Causes.note(key, word)
		}
		if key != "" && !slices.Contains(*o.Unknown, key) {
			*o.Unknown = append(*o.Unknown, key)
		}
	}
}

func optionalTime(t time.Time) *string {
	if t.IsZero() {
		return nil
	}
	return new(timefmt.Format(t, t.Location()))
}

// ignoredTime reports whether a generated request has atTime, and the response does not confirm it.
func ignoredTime(request *url.URL, response http.Header) bool {
	return strings.Contains(request.RawQuery, "atTime=") && response.Get(timefmt.Header) == ""
}
