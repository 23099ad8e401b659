package v3rest

import (
	"bytes"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/keyrange"
)

const (
	// A page has defaultLimit keys, or as many as the request says up to maxLimit.
	defaultLimit = 1000
	maxLimit     = 10_000

	// minHeartbeat bounds the writes that an idle stream can cause.
	minHeartbeat = 100 * time.Millisecond
)

// op is what a request does. The values are bits, so that they form sets.
type op uint8

const (
	opRead op = 1 << iota
	opList
	opCount
	opWait
	opPut
	opDelete
)

// aPage is opList in words.
const aPage = "a GET with prefix=true, and without wait or count"

// parameters has the operations that take each parameter, and the same in words.
var parameters = map[string]struct {
	ops  op
	what string
}{
	"key":          {opRead | opList | opCount | opWait | opPut | opDelete, "any request"},
	"prefix":       {opList | opCount | opWait | opDelete, "a GET or DELETE"},
	"revision":     {opRead | opList | opCount | opWait, "a GET"},
	"atTime":       {opRead | opList | opCount, "a GET without wait"},
	"serializable": {opRead | opList | opCount, "a GET without wait"},
	"keysOnly":     {opList | opWait, "a GET with prefix=true or wait=true, and without count"},
	"limit":        {opList, aPage},
	"after":        {opList, aPage},
	"delimiter":    {opList, aPage},
	"leases":       {opList, aPage},
	"q":            {opList, aPage},
	"in":           {opList, aPage},
	"match":        {opList, aPage},
	"case":         {opList, aPage},
	"count":        {opCount, "a GET with prefix=true, and without wait"},
	"wait":         {opWait, "a GET"},
	"timeout":      {opWait, "a GET with wait=true"},
	"heartbeat":    {opWait, "a GET with wait=true"},
	"maxStale":     {opWait, "a GET with wait=true"},
	"ttl":          {opPut, "a PUT"},
	"lease":        {opPut, "a PUT"},
	"all":          {opDelete, "a DELETE with prefix=true"},
}

// ParameterNames returns the names of all query parameters, for a test of the OpenAPI document.
func ParameterNames() []string { return slices.Sorted(maps.Keys(parameters)) }

// params is what a request asks for. A zero field was not given.
type params struct {
	op  op
	key []byte // or the prefix

	prefix, serializable, keysOnly, all bool

	revision int64
	atTime   string // as it was typed
	limit    int
	after    []byte

	delimiter  string
	withLeases bool
	search     *rest.Search

	eventStream, hasMaxStale     bool
	timeout, heartbeat, maxStale time.Duration

	ttl, lease int64
	condition  condition
}

// parseParams rejects a request of which any part would be ignored.
func parseParams(r *http.Request) (params, error) {
	key, ok := route.V3Key(r.URL.Path)
	if !ok { // the path had to be cleaned to get here, and then the key is not known
		return params{}, status.Error(codes.NotFound, "Not Found: the path of a key begins with exactly "+route.V3Keys+"/")
	}
	q := parseQuery(r.URL.RawQuery)
	q.dropSearchDefaults()
	if inQuery, given := q.values["key"]; given { // proxies clean paths, but leave the query alone
		if key != "" {
			q.fail(`the key is given twice: with "key" the path is only %s`, route.V3Keys)
		}
		key = inQuery
	}
	p := params{
		key: []byte(key), prefix: q.bool("prefix"), serializable: q.bool("serializable"), keysOnly: q.bool("keysOnly"), all: q.bool("all"),
		revision: q.number("revision", 1, math.MaxInt64), limit: int(q.number("limit", 1, maxLimit)), after: []byte(q.values["after"]),
		delimiter: q.text("delimiter"), withLeases: q.bool("leases"), atTime: q.text("atTime"),
		timeout: q.duration("timeout"), heartbeat: q.duration("heartbeat"), maxStale: q.maxStale(), hasMaxStale: q.has("maxStale"),
		ttl: q.seconds("ttl"), lease: q.number("lease", math.MinInt64, math.MaxInt64),
	}
	p.op = opOf(r.Method, p.prefix, q.bool("wait"), q.bool("count"))
	for _, name := range q.names {
		if q.has(name) && parameters[name].ops&p.op == 0 {
			q.fail("%q is only for %s", name, parameters[name].what)
		}
	}
	if p.search = q.search(); q.err != nil {
		return p, q.err
	}
	if err := p.parseHeaders(r); err != nil {
		return p, err
	}
	return p, p.check(r)
}

func opOf(method string, prefix, wait, count bool) op {
	switch {
	case method == http.MethodPut:
		return opPut
	case method == http.MethodDelete:
		return opDelete
	case wait && method == http.MethodGet:
		return opWait
	case prefix && count:
		return opCount
	case prefix:
		return opList
	}
	return opRead
}

func (p *params) parseHeaders(r *http.Request) (err error) {
	p.eventStream = p.op == opWait && httpserver.AcceptsEventStream(r)
	if id := r.Header.Get(httpserver.HeaderLastEventID); p.eventStream && id != "" {
		last, err := strconv.ParseUint(id, 10, 62)
		if err != nil {
			return v3http.Invalid(`invalid value for "Last-Event-ID": use a revision`)
		}
		p.revision = int64(last) + 1
	}
	p.condition, err = parseCondition(r.Header, p)
	return err
}

// check rejects parameters that contradict each other.
func (p *params) check(r *http.Request) error {
	switch {
	case len(p.key) == 0 && !p.prefix:
		return v3http.Invalid("the key is empty: it is the path after %s/; a GET with prefix=true lists all keys", route.V3Keys)
	case p.op == opDelete && len(p.key) == 0 && !p.all:
		return v3http.Invalid("the prefix is empty, so this would delete all keys; add all=true if you mean that")
	case p.all && len(p.key) > 0:
		return v3http.Invalid(`"all" is only for the empty prefix`)
	case p.op == opDelete && len(httpserver.ReceivedBody(r)) > 0:
		return v3http.Invalid("a DELETE has no body: parameters go into the query")
	case len(p.after) > 0 && !bytes.HasPrefix(p.after, p.key):
		return v3http.Invalid(`"after" must be a whole key that begins with the prefix`)
	case p.search != nil && p.delimiter != "":
		return v3http.Invalid(`"q" cannot be used with "delimiter": a search reads all keys that have the prefix`)
	case p.atTime != "" && (p.revision != 0 || p.serializable):
		return v3http.Invalid(`"atTime" cannot be used with "revision" or "serializable"`)
	case p.ttl != 0 && p.lease != 0:
		return v3http.Invalid(`"ttl" cannot be used with "lease"`)
	case p.heartbeat != 0 && !p.eventStream:
		return v3http.Invalid(`"heartbeat" needs the header "Accept: %s"`, httpserver.EventStreamType)
	}
	return nil
}

// keys returns the range that the request names, as etcd's messages have it.
func (p *params) keys() (key, end []byte) {
	if !p.prefix {
		return p.key, nil
	}
	return keyrange.PrefixRequest(p.key)
}
