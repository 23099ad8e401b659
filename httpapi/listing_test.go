package httpapi_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/jsontest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// wantListing returns the expected response to a GET of k, from the reference encoder.
func wantListing(t *testing.T, m *member, k store.Key, recursive bool) string {
	t.Helper()
	found, rejected := m.st.Read(k, recursive)
	if rejected != nil {
		t.Fatal(rejected)
	}
	if found.Tree != nil {
		defer found.Tree.Close()
		var err error
		if found.Event.Node.Nodes, err = clustertest.ReadAll(found.Tree); err != nil {
			t.Fatal(err)
		}
	}
	return jsontest.Event(t, found.Event)
}

// randomText returns a text that is hard to cut into pieces.
func randomText(random *rand.Rand, length int) string {
	parts := []string{"a", "<", "\x01", "é", "\u2028", "€", "😀", "\xff", "\xe2\x82", "\x80\x80\x80\x80\x80", "plain text"}
	var b strings.Builder
	for b.Len() < length {
		b.WriteString(parts[random.IntN(len(parts))])
	}
	return b.String()
}

// fillTree fills a member with a tree of some thousand nodes and returns its directories.
func fillTree(m *member, random *rand.Rand) (dirs []store.Key) {
	dirs = []store.Key{{}}
	for i := range 1500 {
		dir := dirs[random.IntN(len(dirs))]
		c := store.Command{Op: store.OpSet, Key: dir.Child(fmt.Sprintf("%c%d", "_abc"[random.IntN(4)], i))}
		if random.IntN(20) == 0 {
			c.HasTTL, c.TTL, c.Expiration = true, int64(random.IntN(1000)), random.Int64N(1<<60)
		}
		switch {
		case random.IntN(30) == 0:
			c.Dir = true
			dirs = append(dirs, c.Key)
		case random.IntN(200) == 0:
			c.Value = randomText(random, random.IntN(300_000))
		default:
			c.Value = randomText(random, random.IntN(100))
		}
		m.apply(c)
	}
	return dirs
}

// A listing equals the reference encoding, whether it is streamed or not.
func TestListingAsEncodingJSON(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	dirs := fillTree(m, rand.New(rand.NewPCG(1, 2)))
	address := apitest.Serve(t, m, httpapi.Config{})
	var streamed int
	for _, dir := range dirs {
		for _, recursive := range []bool{false, true} {
			target := fmt.Sprintf("/v2/keys%s?recursive=%t", dir, recursive)
			resp, got := apitest.Request(t, address, "GET", target, "")
			if want := wantListing(t, m, dir, recursive); got != want {
				t.Fatalf("%s: %d bytes, want %d; %s", target, len(got), len(want), firstDifference(got, want))
			}
			if resp.ContentLength < 0 {
				streamed++
			}
			head, body := apitest.Request(t, address, "HEAD", target, "")
			if body != "" || head.StatusCode != http.StatusOK || head.ContentLength != resp.ContentLength {
				t.Errorf("HEAD %s: %s with %d bytes, length %d; of GET it is %d", target, head.Status, len(body), head.ContentLength, resp.ContentLength)
			}
		}
	}
	if streamed == 0 || streamed == 2*len(dirs) {
		t.Errorf("%d of %d listings came without their length, want some", streamed, 2*len(dirs))
	}
}

func firstDifference(a, b string) string {
	i := 0
	for i < min(len(a), len(b)) && a[i] == b[i] {
		i++
	}
	return fmt.Sprintf("at %d %.40q instead of %.40q", i, a[i:], b[i:])
}

// Values of any length equal the reference encoding.
func TestLongValues(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{})
	random := rand.New(rand.NewPCG(3, 4))
	for _, length := range []int{10_000, 10_923, 11_000, 65_536, 70_000, 1 << 20} {
		value := randomText(random, length)
		set(m, "/long", value)
		if _, got := apitest.Request(t, address, "GET", "/v2/keys/long", ""); got != wantListing(t, m, store.ParseKey("/long"), false) {
			t.Errorf("a value of %d bytes is answered with others", len(value))
		}
	}
}

// socketOverflowBytes is more than the buffers of a simulated connection hold.
const socketOverflowBytes = 2 << 20

// fillDir makes a directory whose listing is longer than socketOverflowBytes.
func fillDir(m *member) {
	value := strings.Repeat("0123456789abcdef", 3<<10)
	for i := range socketOverflowBytes/len(value) + 1 {
		set(m, fmt.Sprintf("/big/k%d", i), value)
	}
}

// stall sends a GET and reads only the response header.
func stall(t *testing.T, address, target string) (*bufio.Reader, *http.Response) {
	t.Helper()
	c, err := simtest.NetworkOf(t).Dial(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if _, err := fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", target); err != nil {
		t.Fatal(err)
	}
	in := bufio.NewReader(c)
	resp, err := http.ReadResponse(in, nil)
	if err != nil {
		t.Fatal(err)
	}
	return in, resp
}

// While the memory budget is exhausted, large responses are rejected and small ones are served.
func TestMemoryExhausted(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		fillDir(m)
		set(m, "/long", strings.Repeat("v", 1<<20))
		s, address := serveWith(t, m, time.Hour)
		_, resp := stall(t, address, "/v2/keys/big")
		if s.MemoryUsed() == 0 {
			t.Error("an answer that is not read holds nothing")
		}
		release := s.HoldMemory()
		for _, target := range []string{"/v2/keys/big", "/v2/keys/", "/v2/keys/?recursive=true", "/v2/keys/long", "/v2/keys/long?quorum=true"} {
			rejected, body := apitest.Request(t, address, "GET", target, "")
			if rejected.StatusCode != http.StatusServiceUnavailable || rejected.Header.Get("Retry-After") == "" || !strings.Contains(body, `"errorCode":300`) {
				t.Errorf("GET %s: %s, %s", target, rejected.Status, body)
			}
		}
		for _, r := range [][3]string{
			{"HEAD", "/v2/keys/big"}, {"HEAD", "/v2/keys/long"}, {"PUT", "/v2/keys/small", "value=1"}, {"GET", "/v2/keys/small"},
		} {
			if served, body := apitest.Request(t, address, r[0], r[1], r[2]); served.StatusCode >= 300 {
				t.Errorf("%s %s: %s, %s", r[0], r[1], served.Status, body)
			}
		}
		release()
		if body, err := io.ReadAll(resp.Body); err != nil || string(body) != wantListing(t, m, store.ParseKey("/big"), false) {
			t.Errorf("the answer that had begun: %d bytes, %v", len(body), err)
		}
		poll.Until(t, "memory is given back", func() bool { return s.MemoryUsed() == 0 })
		if _, body := apitest.Request(t, address, "GET", "/v2/keys/big", ""); body != wantListing(t, m, store.ParseKey("/big"), false) {
			t.Error("not served again")
		}
	})
}

// A client that does not read is disconnected, and its response does not look complete.
func TestStalledReader(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		fillDir(m)
		s, address := serveWith(t, m, 2*time.Second)
		_, resp := stall(t, address, "/v2/keys/big")
		poll.Until(t, "memory is given back", func() bool { return s.MemoryUsed() == 0 })
		if body, err := io.ReadAll(resp.Body); err == nil {
			t.Errorf("%d bytes look complete", len(body))
		}
	})
}

// An error in the middle of a response does not look like its end.
func TestBrokenListing(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		fillDir(m)
		address := apitest.Serve(t, m, httpapi.Config{})
		_, resp := stall(t, address, "/v2/keys/big")
		closed := make(chan error)
		go func() { closed <- m.st.Close() }()
		poll.Until(t, "the store closes", func() bool { return m.st.Err() != nil })
		body, err := io.ReadAll(resp.Body)
		if err == nil || bytes.HasSuffix(body, []byte("}\n")) {
			t.Errorf("%d bytes look complete", len(body))
		}
		if err := <-closed; err != nil {
			t.Error(err)
		}
	})
}
