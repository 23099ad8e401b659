package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// Every way of merging a document must treat its lists alike.
func TestListsReplaceStoredOnes(t *testing.T) {
	t.Parallel()
	member := binaries.Start(t)
	c, err := client.New(client.Config{Endpoints: []string{member.URL}})
	if err != nil {
		t.Fatal(err)
	}
	witanctl := func(input string, args ...string) {
		cmd := exec.CommandContext(t.Context(), "witanctl", args...)
		cmd.Env, cmd.Stdin = append(os.Environ(), testEnv(member.URL)...), strings.NewReader(input)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("%v of %s: %v: %s", args, input, err, out)
		}
	}
	put := func(dir, document string) {
		if err := c.Call(t.Context(), http.MethodPut, "/v2/settings"+dir, json.RawMessage(document), new(any)); err != nil {
			t.Errorf("PUT of %s: %v", document, err)
		}
	}
	for i, tt := range []struct{ stored, merged, want string }{
		{`{"l":[{"name":"ann","admin":1},{"name":"bob"}],"k":1}`, `{"l":[{"name":"bob"}]}`, `{"l":[{"name":"bob"}],"k":1}`},
		{`{"l":[1,2],"k":1}`, `{"l":[]}`, `{"l":[],"k":1}`},
		{`{"l":[{"_hidden":1},2]}`, `{"l":[1,{"a":[2]}]}`, `{"l":[1,{"a":[2]}]}`},
		{`{"l":{"10":1,"01":2,"note":3,"1a":4}}`, `{"l":[5]}`, `{"l":{"0":5,"01":2,"note":3,"1a":4}}`},
		{`{"l":[{"a":1,"b":2},3]}`, `{"l/0/a":4}`, `{"l":[{"a":4,"b":2},3]}`},
		{`{"l[0].a":1,"l[1].a":2,"l[x]":3,"m[1]":4}`, `{"l[0].b":5}`, `{"l[0].b":5,"l[x]":3,"m[1]":4}`},
	} {
		for _, way := range []string{"put", "2", "3"} {
			dir, api := fmt.Sprint("/", way, "-", i), strings.Replace(way, "put", "2", 1)
			witanctl(tt.stored, "--api", api, "load", "-", dir)
			if way == "put" {
				put(dir, tt.merged)
			} else {
				witanctl(tt.merged, "--api", api, "load", "-", dir)
			}
			witanctl(tt.want, "--api", api, "load", "--prune", "--dry-run", "--exit-code", "-", dir)
		}
	}
}
