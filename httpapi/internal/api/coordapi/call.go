package coordapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// call is one request. A handler reads its options first, and changes nothing before begin has returned nil.
type call struct {
	params
	server *Server
	w      http.ResponseWriter
	r      *http.Request

	name, id string // from the path; id is also the name of a subscriber
	dir      string // of the name, or of all names
	keys     keys
	store    coord.Store
	memory   budget.Share // for the values of a response

	// A read that had to wait for memory is handled again.
	isRepeated bool
	position   coord.Position // where the reader of a topic began

	// Set by begin.
	ctx    context.Context
	cancel context.CancelCauseFunc // nil unless the request may wait
	end    func()                  // stops watching the client
	waits  bool
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, dir string, handle func(*call) error) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	c := &call{server: s, w: w, r: r, dir: dir, ctx: r.Context(), memory: s.config.Memory.ShareBeside(httpserver.BodyMemory(r))}
	defer c.close()
	c.keys.backend, c.keys.config = s.backend, &s.config
	c.store = coord.Store{Keys: &c.keys, Unchecked: &s.unchecked, Local: &s.local, BeforeWait: c.beginWait}
	c.parseQuery(r.URL.RawQuery)
	if names := route.Names(r); len(names) > 0 {
		c.name, c.dir = names[0], dir+"/"+names[0]
		c.checkName("the name", c.name)
		if len(names) > 1 {
			c.id = names[1]
			c.checkPart("the last name in the path", c.id)
		}
	}
	if record := access.RecordOf(c.ctx); record != nil { // one entry for all that the rule reads and writes
		record.SetKey(store.ParseKey(c.dir))
		c.ctx = access.WithoutRecord(c.ctx)
	}
	if err := c.run(handle); err != nil {
		c.reject(err)
	}
}

func (c *call) isRead() bool { return c.r.Method == http.MethodGet || c.r.Method == http.MethodHead }

// run calls handle. If the budget refuses the memory of a read, that waits in line, and is handled again.
func (c *call) run(handle func(*call) error) error {
	if !c.isRead() {
		return handle(c)
	}
	c.keys.memory = &c.memory
	return c.memory.Read(c.ctx, func() error {
		err := handle(c)
		c.isRepeated = true
		return err
	})
}

// begin returns the first mistake of the request. Otherwise it makes c.ctx end when the client leaves.
func (c *call) begin() error {
	if c.isRepeated {
		return nil
	}
	if body := httpserver.ReceivedBody(c.r); len(body) > 0 && !c.bodyRead {
		c.fail("this request takes no body; its options belong in the query")
	}
	if err := c.finish(); err != nil {
		return err
	}
	if c.end = clientconn.CancelOnDisconnect(c.r); httpserver.IsWatch(c.r) {
		observe.SetMethod(c.w, observe.Watch)
		c.ctx, c.cancel = context.WithCancelCause(c.ctx)
	}
	return nil
}

// errCutOff names no way to accept old data, because these routes need a quorum to begin with.
var errCutOff = apierror.New(apierror.Unavailable, "this member has lost contact with its quorum; ask another member").Retry(time.Second)

// beginWait makes c.ctx end as soon as the client leaves or the server closes. That costs a goroutine,
// which a request that gets a free lock or job does without.
func (c *call) beginWait() {
	if c.cancel == nil || c.waits {
		return
	}
	c.waits = true
	c.end()
	closing := context.AfterFunc(c.server.config.Closing, func() { c.cancel(cluster.ErrStopped) })
	reading := clientconn.OnDisconnect(c.r, func() { c.cancel(nil) })
	c.end = func() { closing(); reading() }
	if limit := c.server.config.StaleLimit; c.r.Method == http.MethodGet {
		stale := limit.AfterExceeded(func() { c.cancel(errCutOff) })
		c.end = func() { stale(); closing(); reading() }
	}
}

func (c *call) close() {
	if c.end != nil {
		c.end()
	}
	if c.cancel != nil {
		c.cancel(nil)
	}
	c.memory.Close()
}

// body returns the value that the request carries.
func (c *call) body() string {
	body := httpserver.ReceivedBody(c.r)
	if limit := c.server.config.MaxValueBytes; len(body) > limit && c.err == nil {
		c.err = apierror.Newf(apierror.TooLarge, "the value is %d bytes, more than --max-value-bytes %d allows", len(body), limit)
	}
	c.bodyRead = true
	return string(body)
}

// explainPath rejects a path below a collection that is none of its routes.
func explainPath(c *call) error {
	path := route.Path(c.r.URL.Path)
	if strings.Contains(path, "//") || strings.Count(path, "/") == 3 {
		return invalid("a name in the path is empty")
	}
	if strings.HasSuffix(path, "/") {
		return invalid("the path ends with a slash, where an id or nothing must stand")
	}
	return notFound("there is no such route; a name is one part of the path, without slashes. /docs/ lists the routes")
}

func invalid(cause string) error { return apierror.New(apierror.Invalid, cause) }

func notFound(cause string) error { return reply.NewV2Error(apierror.V2KeyNotFound, cause) }

func withStatus(status int, err error) *reply.V2Error {
	return &reply.V2Error{Status: status, Code: apierror.V2InvalidField, Cause: err.Error()}
}

// reject responds with err in the error format of /v2/keys.
func (c *call) reject(err error) {
	_, inTheWay := errors.AsType[*coord.InTheWayError](err)
	switch {
	case errors.Is(err, context.Canceled) && errors.Is(context.Cause(c.ctx), cluster.ErrStopped):
		err = apierror.New(apierror.Unavailable, "the server is shutting down; send the request to another one").Retry(time.Second)
	case errors.Is(err, context.Canceled) && errors.Is(context.Cause(c.ctx), errCutOff):
		err = errCutOff
	case errors.Is(err, coord.ErrOtherRequest):
		err = withStatus(http.StatusUnprocessableEntity, err)
	case errors.Is(err, coord.ErrEnded):
		err = withStatus(http.StatusGone, err)
	case errors.Is(err, coord.ErrNotFailed), errors.Is(err, coord.ErrNoSubscriber):
		err = notFound(err.Error())
	case errors.Is(err, coord.ErrLost):
		err = apierror.New(apierror.Unavailable, "the request could not keep its key, because the cluster is too slow for this ttl").Retry(time.Second)
	case inTheWay:
		err = invalid(err.Error())
	}
	e := c.server.config.Failures.V2(c.r, err)
	if e.Status >= http.StatusInternalServerError && httpserver.AcceptsEventStream(c.r) {
		httpserver.RetryEventStream(c.w, e.Cause)
		return
	}
	e.InBatch, e.Index = false, max(e.Index, c.keys.index.Load())
	e.Write(c.w)
}

// respond sends v as JSON.
func (c *call) respond(status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	switch {
	case len(body) <= reply.Chunk:
	case !c.isRead(): // too late to reject, but it counts against the budget
		c.memory.Force(len(body))
	case !c.memory.TakeFor(len(body), len(body)):
		c.w.Header().Del("Link")
		return budget.ErrExhausted
	}
	c.setIndex(c.responseIndex())
	if c.isRead() {
		c.w.Header()["Cache-Control"] = noStore
	}
	reply.Document(c.w, status, append(body, '\n'))
	return nil
}

// responseIndex returns the index of the request's own change, which a user may pass to undo. A request that can wait
// reports the last index that it has seen instead, because a lock's new holder must see what its predecessor wrote.
func (c *call) responseIndex() uint64 {
	if written := c.keys.written.Load(); written != 0 && route.Of(c.r).Waits == route.Never {
		return written
	}
	return c.keys.index.Load()
}

var noStore = []string{"no-store"}

func (c *call) setIndex(index uint64) {
	c.w.Header()[reply.HeaderIndex] = []string{strconv.FormatUint(index, 10)}
}

// created responds with what the request now holds, at a URL below that of the request.
func (c *call) created(id string, v any) error {
	// A reference that is relative to the request keeps any prefix that a proxy has removed.
	path := route.Path(c.r.URL.Path)
	if rest.ShowsProxy(c.r.Header) {
		path = "." + path[strings.LastIndexByte(path, '/'):]
	}
	c.w.Header()["Location"] = []string{(&url.URL{Path: path + "/" + id}).EscapedPath()}
	return c.respond(http.StatusCreated, v)
}

// maxResponseBytes is the size of values at which a response ends its list. The value that reaches it is the last.
const maxResponseBytes = 4 << 20

// valueBudget counts the values of one response.
type valueBudget struct {
	share *budget.Share
	bytes int
	taken int // those of them that share holds
}

func (c *call) valueBudget() *valueBudget { return &valueBudget{share: &c.memory} }

// add returns an error if the member has no memory for the value.
func (b *valueBudget) add(text string) error {
	b.bytes += len(text)
	if b.bytes <= reply.Chunk {
		return nil
	}
	if !b.share.TakeFor(len(text), b.bytes) {
		return budget.ErrExhausted
	}
	b.taken += len(text)
	return nil
}

// release returns the memory of the values before the request ends.
func (b *valueBudget) release() {
	if b.taken > 0 {
		b.share.Return(b.taken)
	}
}

func (b *valueBudget) full() bool { return b.bytes >= maxResponseBytes }

// value is the fields in which JSON shows a value.
type value struct {
	Text  *string `json:"value,omitempty"`
	Bytes []byte  `json:"valueBase64,omitempty"`
}

func valueOf(text string) value {
	if utf8.ValidString(text) {
		return value{Text: &text}
	}
	return value{Bytes: []byte(text)}
}

// item is a job or a message.
type item struct {
	ID string `json:"id"`
	value
}
