package httpapi_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// hangingMember is a member whose writes and reads wait until their contexts end.
type hangingMember struct {
	*member
	waiting atomic.Int64
}

func (m *hangingMember) hang(ctx context.Context) error {
	m.waiting.Add(1)
	defer m.waiting.Add(-1)
	<-ctx.Done()
	return ctx.Err()
}

func (m *hangingMember) Do(ctx context.Context, _ store.Command, _ uint64) (cluster.Answer, error) {
	return cluster.Answer{}, m.hang(ctx)
}

func (m *hangingMember) Get(ctx context.Context, _ cluster.Read) (cluster.Answer, error) {
	return cluster.Answer{}, m.hang(ctx)
}

func (m *hangingMember) WaitIndex(ctx context.Context, _ store.Key, _ uint64, _ time.Duration) error {
	return m.hang(ctx)
}

// The context of a request that waits for the cluster ends when its client disconnects.
func TestSlowRequestsEndWithTheirClients(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := &hangingMember{member: newMember(t)}
		address := apitest.Serve(t, m, httpapi.Config{})
		var clients []*apitest.RawConn
		for line, body := range map[string]string{
			"PUT /v2/keys/a?raw=true":       "value",
			"DELETE /v2/keys/a":             "",
			"POST /v2/batch":                `{"ops":[{"op":"set","key":"/a"}]}`,
			"GET /v2/keys/a?quorum=true":    "",
			"GET /v2/keys/a?minIndex=99":    "",
			"GET /v2/history/a?quorum=true": "",
		} {
			c := apitest.OpenConn(t, address)
			fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", line, len(body), body)
			clients = append(clients, c)
		}
		poll.Until(t, "all requests wait", func() bool { return int(m.waiting.Load()) == len(clients) })
		for _, c := range clients {
			c.HangUp()
		}
		poll.Until(t, "all contexts have ended", func() bool { return m.waiting.Load() == 0 })
	})
}

// slowLogins is a member whose users are not known until the context of the request ends.
type slowLogins struct{ *hangingMember }

func (m slowLogins) LocalAuthTables() (*v2auth.Table, *v3auth.Table, bool) {
	return m.users.Load(), noV3Users, false
}

func (m slowLogins) AuthTables(ctx context.Context) (*v2auth.Table, *v3auth.Table, error) {
	return nil, nil, m.hang(ctx)
}

func TestLoginsEndWithTheirClients(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := slowLogins{&hangingMember{member: newMember(t)}}
		c := apitest.OpenConn(t, apitest.Serve(t, m, httpapi.Config{}))
		time.Sleep(time.Second)
		others := m.waiting.Load()
		fmt.Fprintf(c, "GET /v2/keys/a HTTP/1.1\r\nHost: x\r\n%s\r\n\r\n", apitest.Basic("alice:pw"))
		poll.Until(t, "the login waits", func() bool { return m.waiting.Load() == others+1 })
		c.HangUp()
		time.Sleep(3 * time.Second)
		if m.waiting.Load() != others {
			t.Error("the login has outlasted its client")
		}
	})
}
