package witantest_test

import (
	"log"
	"net"
	"net/http"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/goleak"

	"github.com/witan-kv/witan/httpapi/witantest"
)

func TestMembersAreSeparateAndLeaveNothing(t *testing.T) {
	output, flags := log.Writer(), log.Flags()
	t.Cleanup(func() {
		if log.Writer() != output || log.Flags() != flags {
			t.Error("the test's standard logger has changed")
		}
		goleak.VerifyNone(t)
	})
	for _, name := range []string{"first", "second"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var idle net.Conn // outlives the member
			t.Cleanup(func() { idle.Close() })
			url := witantest.Start(t)
			idle, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
			if err != nil {
				t.Fatal(err)
			}
			resp, err := http.Post(url+"/v2/locks/only", "text/plain", nil)
			if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusCreated {
				t.Fatalf("the lock: %v, %v", resp, err)
			}
			c, err := clientv3.NewFromURL(url)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if put, err := c.Put(t.Context(), "k", name); err != nil || put.Header.Revision != 2 {
				t.Fatalf("the first put: %v, %v", put, err)
			}
		})
	}
}
