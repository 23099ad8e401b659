//go:build e2e

package console_test

import (
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EOuterSpacesAreMarked(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	for _, write := range []string{"port?value=80%0A", "port%20?value=80%20", "%20port?value=80", "a%20long%20name%20that%20is%20cut%20in%20parts%20?value=a%20b"} {
		send(t, http.MethodPut, url+"/v2/keys/shop/"+write, "")
	}
	p := openPage(t, url, "#/keys?api=v2&dir=/shop")
	p.waitFor(`document.querySelectorAll(".key-values .outer-space").length === 4`)
	p.shot("spaces")
	p.open("#/past?dir=/shop&at=7")
	p.waitFor(`document.querySelectorAll(".past-rows .outer-space").length === 4`)
	p.open("#/past?dir=/shop")
	p.waitFor(`document.querySelectorAll(".history-row .outer-space").length === 3`)
}
