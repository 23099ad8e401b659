package v3api_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/net/websocket"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// deleteLargeRange deletes 4 MB of the keys from a to b at revision 12, and returns the events with PrevKv.
func (m *watchedMember) deleteLargeRange() (events []*mvccpb.Event) {
	for i := range int64(10) {
		key, value := fmt.Sprint("a", i), strings.Repeat(fmt.Sprint(i), 400_000)
		m.set(value, key)
		events = append(events, &mvccpb.Event{
			Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte(key), ModRevision: 12},
			PrevKv: &mvccpb.KeyValue{Key: []byte(key), Value: []byte(value), CreateRevision: i + 2, ModRevision: i + 2, Version: 1},
		})
	}
	m.remove("a", "b")
	return events
}

func expectDeletion(t *testing.T, got, want *pb.WatchResponse) {
	t.Helper()
	if want.Header = got.Header; got.Header.Revision != 12 || !proto.Equal(got, want) {
		t.Fatalf("got %s, want %s", showWatchResponse(got), showWatchResponse(want))
	}
}

// Watchers that pause within a large revision hold little memory, and a compaction takes nothing from them.
func TestLargeRevisionOverGRPC(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := startWatchedMember(t, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20}})
		live, past := m.openWatches(m.connect()), m.openWatches(m.connect())
		live.create(`key:"a" range_end:"b" prev_kv:true start_revision:12`)
		live.expect("0@1 created")
		events := m.deleteLargeRange()
		past.create(`key:"a" range_end:"b" prev_kv:true start_revision:12 fragment:true watch_id:7`)
		past.expect("7@12 created")
		time.Sleep(5 * time.Second) // whole responses would exceed half of the budget, and lose their connections
		m.set("new", "a")
		m.compact(13)
		expectDeletion(t, live.next(), &pb.WatchResponse{Events: events})
		expectDeletion(t, past.next(), &pb.WatchResponse{WatchId: 7, Events: events[:5], Fragment: true})
		expectDeletion(t, past.next(), &pb.WatchResponse{WatchId: 7, Events: events[5:]})
		live.expect("0@13 PUT a=new")
		past.expect("7@13 PUT a=new")
	})
}

// Two paused watchers occupy the slots for reading large revisions. Those that wait for a slot must not keep the turns
// that they have reserved, or no other event of that size could be sent.
func TestWaitForALargeRevisionHoldsNoTurn(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const deletion = `key:"a" range_end:"b" prev_kv:true start_revision:12`
		value := strings.Repeat("v", 100_000)
		m := startWatchedMember(t, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20}})
		m.deleteLargeRange()
		m.set(value, "c")
		for range 1100 { // a watch lags only if it is far behind
			m.set("", "other")
		}
		healthy := m.openWatches(m.connect())
		healthy.create(`key:"d"`)
		healthy.expect("0@1113 created")
		for range 2 {
			m.openWatches(m.connect()).create(deletion)
		}
		time.Sleep(100 * time.Millisecond)

		began := time.Now()
		for range 30 {
			waiting := m.openWatches(m.connect())
			waiting.create(`key:"c" start_revision:13`) // its next turn is reserved for an event of this size
			waiting.expect("0@1113 created", "0@13 PUT c=vvv")
			waiting.create(deletion)
			waiting.expect("1@1113 created")
		}
		m.set(value, "d")
		healthy.expect("0@1114 PUT d=vvv")
		if took := time.Since(began); took > time.Second {
			t.Errorf("the events took %v", took)
		}
	})
}

func TestLargeRevisionAsJSON(t *testing.T) {
	t.Parallel()
	for _, budget := range []int64{1 << 20, 1 << 30} { // the line goes in parts, or whole
		simtest.Run(t, func(t *testing.T) {
			m := startWatchedMember(t, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: budget}})
			events := m.deleteLargeRange()
			const create = `{"create_request":{"key":"YQ==","range_end":"Yg==","prev_kv":true,"start_revision":12}}`
			expect := func(receive func() ([]byte, error)) {
				var message struct{ Result json.RawMessage }
				var got pb.WatchResponse
				m.must(receive()) // created
				text, err := receive()
				m.must(nil, err)
				m.must(nil, json.Unmarshal(text, &message))
				m.must(nil, protojson.Unmarshal(message.Result, &got))
				expectDeletion(t, &got, &pb.WatchResponse{Events: events})
			}
			resp := apitest.NewProxyClient(t, "http://"+m.address, 1).Open("POST /v3/watch", strings.NewReader(create))
			lines := bufio.NewReader(resp.Body)
			expect(func() ([]byte, error) { return lines.ReadBytes('\n') })

			socket := apitest.DialSocket(t, m.address, "/v3/watch")
			m.must(nil, websocket.Message.Send(socket, create))
			messages := json.NewDecoder(socket)
			expect(func() ([]byte, error) {
				var text json.RawMessage
				err := messages.Decode(&text)
				return text, err
			})
		})
	}
}

func TestLargeRevisionAtV3Keys(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := startWatchedMember(t, httpapi.Config{})
		keys := make([]string, 100)
		for i := range keys {
			keys[i] = fmt.Sprint("a", i, strings.Repeat("k", 12_000))
		}
		m.set("v", keys...)
		const target = "/v3/keys/a?prefix=true&wait=true&revision=2"
		var polled struct{ Events []any }
		_, text := apitest.Request(t, m.address, "GET", target, "")
		if err := json.Unmarshal([]byte(text), &polled); err != nil || len(polled.Events) != len(keys) {
			t.Errorf("a long poll has %d events: %v, %.200s", len(polled.Events), err, text)
		}
		_, text = apitest.Request(t, m.address, "GET", target+"&timeout=1s", "", "Accept: text/event-stream")
		if strings.Count(text, "\n\nevent: ") != len(keys) || strings.Count(text, "id: 2\n") != 1 || !strings.HasSuffix(text, "}\nid: 2\n\n") {
			t.Errorf("server-sent events: %.200s", text)
		}
	})
}
