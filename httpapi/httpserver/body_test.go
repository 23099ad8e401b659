package httpserver

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/internal/apierror"
)

// deadlineRecorder is a ResponseWriter that records the read deadlines.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadlines []time.Time
}

func (c *deadlineRecorder) SetReadDeadline(t time.Time) error {
	c.deadlines = append(c.deadlines, t)
	return nil
}

// receive returns what a handler behind a Receiver read, and the response.
func receive(method string, length int64, body io.Reader, headers ...string) (got string, called bool, c *deadlineRecorder) {
	r := httptest.NewRequest(method, "/v2/keys/a", body)
	r.ContentLength = length
	for _, name := range headers {
		r.Header.Set(name, "x")
	}
	c = &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
	var rc Receiver
	rc.Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		if string(text) != string(ReceivedBody(r)) {
			text = []byte("two bodies")
		}
		got, called = string(text), true
	})).ServeHTTP(c, r)
	return got, called, c
}

// The read deadline grows with the bytes received, and is cleared before the handler runs.
func TestDeadlines(t *testing.T) {
	const second = minRate
	text := strings.Repeat("x", 10*second)
	begun := time.Now()
	got, called, c := receive("PUT", int64(len(text)), iotest.OneByteReader(strings.NewReader(text)))
	took := time.Since(begun)
	if !called || got != text {
		t.Fatalf("got %d bytes", len(got))
	}
	if n := len(c.deadlines); !c.deadlines[n-1].IsZero() {
		t.Errorf("the last deadline is %v, not lifted", c.deadlines[n-1])
	}
	for _, at := range []int{0, second, 5 * second} { // bytes that have come
		earned := time.Duration(at/second) * time.Second
		if d := c.deadlines[at].Sub(begun) - defaultGrace - earned; d < 0 || d > took {
			t.Errorf("after %d bytes the deadline is %v off", at, d)
		}
	}
}

func TestBodyLimit(t *testing.T) {
	for name, tc := range map[string]struct {
		size      int
		announced bool
		ok        bool
	}{
		"announced":           {MaxBodyBytes, true, true},
		"chunked":             {MaxBodyBytes, false, true},
		"announced, too long": {MaxBodyBytes + 1, true, false},
		"chunked, too long":   {MaxBodyBytes + 1, false, false},
	} {
		length := int64(-1)
		if tc.announced {
			length = int64(tc.size)
		}
		got, called, c := receive("PUT", length, strings.NewReader(strings.Repeat("x", tc.size)))
		if called != tc.ok || tc.ok && len(got) != tc.size {
			t.Errorf("%s: called %t with %d bytes", name, called, len(got))
		}
		if !tc.ok && (c.Code != http.StatusBadRequest || !strings.Contains(c.Body.String(), `"cause":"http: POST too large"`)) {
			t.Errorf("%s: %d %s", name, c.Code, c.Body)
		}
	}
	// With an Expect header, the request is rejected before its body is read.
	_, called, c := receive("PUT", MaxBodyBytes+1, iotest.ErrReader(errors.New("it was read")), "Expect")
	if called || !strings.Contains(c.Body.String(), "POST too large") {
		t.Errorf("expecting 100: %d %s", c.Code, c.Body)
	}
}

// A retained body is not overwritten by later requests.
func TestRetainBody(t *testing.T) {
	var rc Receiver
	var kept []string
	var bytes [][]byte
	h := rc.Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		b := RetainBody(r)
		kept, bytes = append(kept, string(b)), append(bytes, b)
	}))
	for _, text := range []string{"one", "two", "six"} {
		h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPut, "/", strings.NewReader(text)))
	}
	for i, text := range kept {
		if string(bytes[i]) != text {
			t.Errorf("%q has become %q", text, bytes[i])
		}
	}
}

// meteredBody is a request body that checks the reserved memory at each read.
type meteredBody struct {
	t      *testing.T
	memory *budget.Budget
	sent   int
	size   int
}

func (c *meteredBody) Read(p []byte) (int, error) {
	if used := int(c.memory.Used()); (used > 2*maxPooled && c.sent < maxPooled/2) || used > max(2*maxAdmitted, 8*c.sent) {
		c.t.Errorf("%d bytes are held when %d have come", used, c.sent)
	}
	if c.sent == c.size {
		return 0, io.EOF
	}
	n := min(len(p), c.size-c.sent, 1000)
	clear(p[:n])
	c.sent += n
	return n, nil
}

// A client cannot reserve much memory by announcing a long body. The memory is released after the handler.
func TestBodyMemory(t *testing.T) {
	t.Parallel()
	const size = 9 << 20
	memory := budget.New(64 << 20)
	rc := Receiver{Memory: memory}
	r := httptest.NewRequest(http.MethodPut, "/v2/keys/a", &meteredBody{t: t, memory: memory, size: size})
	r.ContentLength = size
	var got int
	rc.Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if got = len(ReceivedBody(r)); memory.Used() < size {
			t.Errorf("%d bytes are held while it is served", memory.Used())
		}
	})).ServeHTTP(httptest.NewRecorder(), r)
	if got != size || memory.Used() != 0 {
		t.Errorf("%d bytes of %d arrived, and %d are held after it", got, size, memory.Used())
	}
}

// A long body that waits for memory in vain is read to its end and rejected.
func TestBodyWithoutMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, testBodyWithoutMemory)
}

func testBodyWithoutMemory(t *testing.T) {
	const all = 8 << 20
	memory := budget.New(all)
	rc := Receiver{Memory: memory}
	other := memory.Share()
	other.Force(all)
	for size, want := range map[int]int{1000: http.StatusOK, 100_000: http.StatusOK, 1 << 20: http.StatusServiceUnavailable} {
		body := strings.NewReader(strings.Repeat("x", size))
		w := httptest.NewRecorder()
		served := false
		rc.Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			served = len(ReceivedBody(r)) == size
		})).ServeHTTP(w, httptest.NewRequest(http.MethodPut, "/v2/keys/a", body))
		if w.Code != want || served != (want == http.StatusOK) || body.Len() > 0 {
			t.Errorf("%d bytes: %d, served %t, %d bytes not read", size, w.Code, served, body.Len())
		}
		if w.Code != http.StatusOK && (w.Header().Get("Retry-After") == "" || !strings.Contains(w.Body.String(), `"errorCode":300`)) {
			t.Errorf("refused with %v %s", w.Header(), w.Body)
		}
	}
	if memory.Used() != all {
		t.Errorf("%d bytes are held, want those of the other", memory.Used())
	}
}

// fullHolder has no memory for any request.
type fullHolder struct{}

func (fullHolder) Hold(string, int) *apierror.Error {
	return apierror.New(apierror.Unavailable, "full")
}
func (fullHolder) Release(string, int) { panic("nothing is held") }

// widestRead records the largest buffer into which it was read.
type widestRead struct {
	io.Reader
	widest int
}

func (w *widestRead) Read(p []byte) (int, error) {
	w.widest = max(w.widest, len(p))
	return w.Reader.Read(p)
}

func TestRejectedBodyIsDrainedThroughASmallBuffer(t *testing.T) {
	text := strings.NewReader(strings.Repeat("x", 70_000))
	body := &widestRead{Reader: text}
	r := httptest.NewRequest(http.MethodPut, "/v2/keys/a", body)
	r.ContentLength = text.Size()
	rc, w := Receiver{Waiting: fullHolder{}}, httptest.NewRecorder()
	rc.Receive(http.NotFoundHandler()).ServeHTTP(w, r)
	if w.Code != http.StatusServiceUnavailable || text.Len() > 0 || body.widest > drainBytes {
		t.Errorf("status %d with %d bytes unread, through a buffer of %d", w.Code, text.Len(), body.widest)
	}
}
