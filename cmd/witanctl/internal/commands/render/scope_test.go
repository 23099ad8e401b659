package render

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// layoutOnly is a client for tests that send no request.
type layoutOnly struct {
	kvclient.Client
	layout treefile.Layout
}

func (l layoutOnly) Layout() treefile.Layout { return l.layout }

func TestFunctionsFailOutsideTheKeys(t *testing.T) {
	const outside, hidden = "outside the template's keys; add it to --keys", "is hidden"
	values := map[string]string{"/app/db/host": "h", "/services/web/a": "a:1"}
	for _, tc := range []struct {
		prefix    string
		v3, confd bool
		actions   string // separated by semicolons
		want      string // the result of each action
		wantErr   string
	}{
		{actions: `getv "/x"; getv "/x" "d"; get "/x"; key "x"; keyOrDefault "x" "d"; exists "/x"; exists "/app"`, wantErr: outside},
		{actions: `exists "/app/dbx"; exists "/app/db/../x"; ls "/x"; lsdir "/app/x"; gets "/x/*"; getvs "/*/x/*"`, wantErr: outside},
		{actions: `service "api"; serviceOrLast "api"; service "webs"; service "/pool"`, wantErr: outside},
		{actions: `exists "/app/db/_x"; ls "/app/db/_x/y"; gets "/app/db/_x*"`, wantErr: hidden},
		{actions: `getv "/app/db/x" "d"; keyOrDefault "app/db/x" "d"; getv "/app/db" "d"; getv "/app/db/_listed/x" "d"`, want: "d"},
		{actions: `ls "/app/db/x"; gets "/app/*"; getvs "/app/db/x*"; service "web" "tag"`, want: "[]"},
		{actions: `getvs "/*/*/host"; getvs "/a?p/d[a-c]/*"; getvs "/app/[^/]b/*"`, want: "[h]"},
		{actions: `ls "/"; lsdir ""`, want: "[app services]"},
		{prefix: "/", actions: `len (service "web")`, want: "1"},
		{prefix: "/p", actions: `service "web"; serviceOrLast "web"`, wantErr: "by name under the prefix /p; remove the prefix"},
		{prefix: "/p", actions: `len (service "/services/web")`, want: "1"},
		{prefix: "/p", actions: `exists "/p/app/db/host"`, wantErr: "(below the prefix /p) is " + outside},
		{v3: true, actions: `getv "/app/db/_x" "d"`, want: "d"},
		{v3: true, prefix: "p/", actions: `getv "/app/db/x" "d"`, want: "d"},
		{v3: true, prefix: "p/", actions: `getv "/x" "d"`, wantErr: outside},
		{confd: true, actions: `getv "/x" "d"`, want: "d"},
		{confd: true, actions: `exists "/x"`, want: "false"},
		{confd: true, actions: `ls "/x"; lsdir "/x"; gets "/x/*"; getvs "/x/*"`, want: "[]"},
		{confd: true, actions: `keyOrDefault "/x" "d"; key "/x"; service "api"`, wantErr: outside},
	} {
		space := layoutOnly{layout: treefile.V2}
		if tc.v3 {
			space.layout = treefile.V3
		}
		src := newSource(space, t.Logf, tc.prefix, "app/db/", "/app/db/_listed", "/services/web")
		r := resource{Src: filepath.Join(t.TempDir(), "t"), confd: tc.confd, scope: src.scope(), lastPools: pools{}}
		for action := range strings.SplitSeq(tc.actions, "; ") {
			if err := os.WriteFile(r.Src, []byte("{{"+action+"}}"), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := r.render(t.Context(), values)
			failsRightly := err != nil && tc.wantErr != "" && strings.Contains(err.Error(), tc.wantErr)
			if string(got) != tc.want || failsRightly != (tc.wantErr != "") {
				t.Errorf("%s in %+v gives %q, %v", action, tc, got, err)
			}
		}
	}
}
