package httpapi_test

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func TestIndexNamesWhatIsServed(t *testing.T) {
	address := apitest.Serve(t, newMember(t), httpapi.Config{})
	_, body := apitest.Request(t, address, "GET", "/", "", "Accept: */*")
	var index map[string]string
	if err := json.Unmarshal([]byte(body), &index); err != nil || index["keys"] != "/v2/keys" {
		t.Fatalf("%s: %v", body, err)
	}
	for _, path := range index {
		if !strings.HasPrefix(path, "/") {
			continue
		}
		if resp, _ := apitest.Request(t, address, "GET", path, ""); resp.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", path, resp.Status)
		}
	}
}

func TestDocsPage(t *testing.T) {
	address := apitest.Serve(t, newMember(t), httpapi.Config{})
	if resp, _ := apitest.Request(t, address, "GET", "/docs", ""); resp.Header.Get("Location") != "docs/" {
		t.Errorf("/docs: %s, %v", resp.Status, resp.Header)
	}
	resp, page := apitest.Request(t, address, "GET", "/docs/", "")
	if policy := resp.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "script-src 'self';") {
		t.Errorf("policy %q", policy)
	}
	_, style := apitest.Request(t, address, "GET", "/docs/page.css", "")
	files := regexp.MustCompile(`"([^"]+\.(?:js|css))"`).FindAllStringSubmatch(page+style, -1)
	if len(files) != 6 {
		t.Fatalf("the page loads %v", files)
	}
	for _, file := range files {
		resp, plain := apitest.Request(t, address, "GET", "/docs/"+file[1], "")
		if resp.StatusCode != http.StatusOK || !utf8.ValidString(plain) || !strings.Contains(plain, "{") {
			t.Errorf("%s: %s, %d bytes", file[1], resp.Status, len(plain))
		}
		resp, packed := apitest.Request(t, address, "GET", "/docs/"+file[1], "", "Accept-Encoding: gzip, br")
		if encoding := resp.Header.Get("Content-Encoding"); (encoding == "gzip") != (len(packed) < len(plain)) {
			t.Errorf("%s: encoding %q, %d of %d bytes", file[1], encoding, len(packed), len(plain))
		}
	}
	if resp, _ := apitest.Request(t, address, "GET", "/docs/other.js", ""); resp.StatusCode != http.StatusNotFound {
		t.Errorf("an unknown file: %s", resp.Status)
	}
}
