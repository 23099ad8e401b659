package httpapi_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const patroniAgent = "User-Agent: Patroni/4.1.0 Python/3.11.2 Linux"

// outcome sends "METHOD PATH [BODY]", and says how and when that ended.
func outcome(t *testing.T, address, request string, headers ...string) string {
	t.Helper()
	c, err := apitest.Dial(t, address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.HangUp()
	begin, words := time.Now(), append(strings.Fields(request), "")
	resp, err := c.Do(words[0], words[1], words[2], headers)
	took := time.Since(begin).Round(time.Second)
	if err != nil {
		return fmt.Sprint("dropped after ", took)
	}
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); strings.Contains(string(body), "it waits for infra2") {
		return fmt.Sprint("told after ", took)
	}
	return fmt.Sprint(resp.StatusCode, " after ", took)
}

func TestStartingMemberLooksDeadToEtcdsPrograms(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := httpapi.NewStartingServer(httpapi.Config{})
		s.Waiting("it waits for infra2")
		address := apitest.Run(t, s)
		for _, tt := range [][]string{
			{"dropped after 10s", "POST /v3/lease/grant {}", patroniAgent},
			{"dropped after 0s", "POST /v3/lease/grant {}", patroniAgent},
			{"dropped after 0s", "POST /v3beta/watch {}", patroniAgent},
			{"dropped after 0s", "PUT /v2/keys/a value=1", patroniAgent, "X-Forwarded-For: 10.0.0.1"},
			{"dropped after 0s", "GET /v2/keys/a?wait=true", patroniAgent},
			{"dropped after 0s", "GET /v2/machines"},
			{"dropped after 0s", "GET /version", "User-Agent: LuaSocket 3.1.0"},
			{"dropped after 0s", "GET /v2/keys/a", "User-Agent: curl/8.5.0", "X-Forwarded-For: 10.0.0.1"},
			{"told after 5s", "GET /version", "User-Agent: curl/8.5.0"},
			{"told after 0s", "GET /v2/keys/a", "User-Agent: Mozilla/5.0"},
			{"told after 0s", "PUT /v2/keys/a value=1", patroniAgent, "Via: 1.1 gateway"},
			{"told after 0s", "GET /health", patroniAgent},
			{"told after 0s", "GET /readyz"},
			{"told after 0s", "POST /v2/locks/a", "User-Agent: curl/8.5.0"},
		} {
			if got := outcome(t, address, tt[1], tt[2:]...); got != tt[0] {
				t.Errorf("%q: %s", tt, got)
			}
		}
	})
}

func TestHeldWriteIsServedUnlessItsClientHasLeft(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m, s := newMember(t), httpapi.NewStartingServer(httpapi.Config{})
		address := apitest.Run(t, s)
		time.AfterFunc(3*time.Second, func() { s.Start(m) })
		c, err := apitest.Dial(t, address)
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Second, func() { _ = c.Close() })
		if resp, err := c.Do("PUT", "/v2/keys/left", "value=1", nil); err == nil {
			t.Fatal(resp.Status, resp.Body.Close())
		}
		for _, tt := range [][2]string{
			{"201 after 2s", "PUT /v2/keys/a value=1"}, {"200 after 0s", "DELETE /v2/keys/a?prevValue=1"}, {"404 after 0s", "GET /v2/keys/left"},
		} {
			if got := outcome(t, address, tt[1], patroniAgent); got != tt[0] {
				t.Errorf("%q: %s", tt, got)
			}
		}
	})
}
