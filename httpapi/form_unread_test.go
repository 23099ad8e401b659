package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

const asText = "Content-Type: text/plain"

// TestUnreadInputChangesNothing sends writes of which a part would be ignored.
func TestUnreadInputChangesNothing(t *testing.T) {
	t.Parallel()
	const (
		key, batch = "/v2/keys/a", "/v2/batch"
		ops        = `{"ops":[{"op":"set","key":"/a","value":"new"}]}`
		since      = "If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT"
	)
	tests := []struct{ method, target, body, header, cause string }{
		// The value would be lost.
		{"PUT", key + "?dir=false", "hello", "", "not a form"},
		{"PUT", key + "?refresh=false&ttl=9", "hello", "", "not a form"},
		{"PUT", key + "?dir=true&prevExist=true", "hello", "", "not a form"},
		{"PUT", key + "?dir=true&prevValue=kept", "hello", asText, "Content-Type"},
		{"PUT", key + "2?refresh=true&ttl=9&prevExist=false", "hello", "", "not a form"},
		{"POST", "/v2/keys/q?refresh=true&ttl=9", "hello", "", "not a form"},
		{"PUT", key, "aGVsbG8=", "", `no "value"`},
		{"PUT", key, "aGk/+w==", "", "not a form"},
		{"PUT", key, "host=db1\nport=5432", "", `no "value"`},
		{"PUT", key, "host=db1&ttl=5", "", `no "value"`},
		{"PUT", key, "timeout=30", "", `no "value"`},
		{"PUT", key, "ttl=5&hello", "", `no "value"`},
		{"PUT", key, "value%3Dhello", "", "not a form"},
		{"PUT", key, "https://example.com/?a=1&value=2", "", "not a form"},
		{"PUT", key + "?Value=hello", "", "", `send "value"`},
		{"PUT", key + "?dir=true", `{"value":"x"}`, apitest.AsJSON, `send "value"`},
		{"PUT", key + "?ttl=9", "{}", apitest.AsJSON, "Content-Type"},

		// The value would be cut off.
		{"PUT", key, "value=postgres://db/shop?user=app&sslmode=require", "", "--data-urlencode"},
		{"PUT", key, "ttl=9&value=a=1&b=2", "", `before "b"`},
		{"PUT", key, "value=/search?q&limit=5", "", `before "limit"`},
		{"PUT", key, "value=a=1&ttl=9&b=2", "", `before "b"`},
		{"PUT", key, "value=Tom & Jerry", "", `before " Jerry"`},
		{"POST", "/v2/keys/q", "value=make&&install", "", `before "install"`},
		{"PUT", key, `value={"link":"a&x=1"}`, "", `before "x"`},
		{"PUT", key, "value=run a&x=1", "", `before "x"`},
		{"PUT", key, "value=http://h/?a=1&value=2", "", `before "value"`},

		// A plus sign would become a space.
		{"PUT", key, "value=q3Zr+7Lw0v/Xk1m9=", "", "--data-urlencode"},
		{"PUT", key, "ttl=9&v%61lue=/find?a+b&prevExist=true", "", "become a space"},
		{"PUT", key, `value={"phone":"+49"}`, "", "become a space"},
		{"PUT", key, "value=1 + 1", "", "become a space"},
		{"PUT", key, "value=a+\tb", "", "become a space"},
		{"POST", "/v2/keys/q", "value=g++\nmake", "", "become a space"},

		// Another key would be changed.
		{"DELETE", "/v2/keys/a/eve/%2E%2E?recursive=true", "", "", `segment ".."`},
		{"DELETE", "/v2/keys/a/.?recursive=true", "", "", `segment "."`},
		{"PUT", "/v2/keys/b/..%2Fa", "value=new", "", `segment ".."`},
		{"POST", "/v2/keys/q/..", "value=new", "", `segment ".."`},
		{"DELETE", "/v2/settings/../keys/a", "", "", `segment ".."`},
		{"POST", batch, `{"ops":[{"op":"delete","key":"/a/eve/.."}]}`, apitest.AsJSON, `segment ".."`},
		{"POST", batch, `{"ops":[{"op":"set","key":"/b"},{"op":"set","key":"a/."}]}`, apitest.AsJSON, `segment "."`},
		{"PUT", "/v2/settings/b/eve/..?prune=true", `{"k":"v"}`, apitest.AsJSON, `segment ".."`},
		{"PUT", "/v2/settings/b/%2e", `{"k":"v"}`, apitest.AsJSON, `segment "."`},
		{"PUT", "/v2/settings/b", `{"eve/.":"v"}`, apitest.AsJSON, "not a valid name"},
		{"POST", "/v2/undo/b/..?index=1", "", "", `segment ".."`},
		{"POST", "/v2/undo/a/b/..?index=1", "", "", `segment ".."`},
		{"POST", "/v2/forget/a/b/..", "", "", `segment ".."`},
		{"DELETE", "/v2/services/web/..", "", "", ".."},
		{"DELETE", "/v2/queues/..", "", "", ".."},
		{"DELETE", "/v2/auth/users/..%2Fenable", "", "", "has the segment"},
		{"DELETE", "/v2/auth/roles/../../members/1", "", "", "has the segment"},

		// A condition or a TTL would be lost.
		{"DELETE", key, "prev%56alue=other", "", `send "prevValue"`},
		{"DELETE", key, `{"PrevIndex":1}`, apitest.AsJSON, `send "prevIndex"`},
		{"DELETE", key, "p\x00r\x00e\x00v\x00I\x00n\x00d\x00e\x00x\x00=\x001\x00", asText, `send "prevIndex"`},
		{"DELETE", key + "?prevIndex=0", "prevIndex=1", "", `send "prevIndex"`},
		{"DELETE", key + "?prev_value=other", "", "", `send "prevValue"`},
		{"DELETE", key + "?recursive=true&depth=1", "", "", "only for reads"},
		{"PUT", key, "value=new&prevvalue=other", "", `send "prevValue"`},
		{"PUT", key, `value=new&{"prevExist":false}`, "", `send "prevExist"`},
		{"PUT", key + "?value=new", `{"ttl": 5}`, apitest.AsJSON, `send "ttl"`},
		{"PUT", key + "?value=new", "--b\r\nContent-Disposition: form-data; name=\"ttl\"\r\n\r\n5\r\n--b--", "Content-Type: multipart/form-data; boundary=b", `send "ttl"`},

		// Headers that change what a request means.
		{"PUT", key + "?raw=true", "world", "Content-Range: bytes 6-10/11", "Content-Range"},
		{"PUT", key + "?raw=true", "hello", "Content-Range: bytes 0-4/11", "Content-Range"},
		{"POST", "/v2/keys/q", "value=new", "Content-Range: bytes 2-10/11", "Content-Range"},
		{"PUT", key + "?raw=true", "\x1f\x8b", "Content-Encoding: gzip", "Content-Encoding"},
		{"DELETE", key, "\x1f\x8b", "Content-Encoding: identity, BR", "Content-Encoding"},
		{"PUT", key, "value=new", since, "If-Unmodified-Since"},
		{"DELETE", key, "", since, "If-Unmodified-Since"},
		{"POST", batch, ops, since, "If-Unmodified-Since"},
		{"POST", batch, ops, `If-Match: "1"`, "If-Match"},
		{"POST", batch, ops, "If-None-Match: *", "If-None-Match"},
		{"PUT", "/v2/auth/roles/app", `{"role":"app"}`, "If-None-Match: *", "If-None-Match"},
		{"DELETE", "/v2/members/1", "", `If-Match: "1"`, "If-Match"},
		{"PUT", "/config/local/log", `{"Level":"DEBUG"}`, `If-Match: "1"`, "If-Match"},

		// Parts of a batch.
		{"POST", batch + "?prevIndex=1", ops, apitest.AsJSON, "query of a batch"},
		{"POST", batch, `{"ops":[{"op":"set","key":"/a","prevalue":"x"}]}`, apitest.AsJSON, "unknown field"},
		{"POST", batch, `{"ops":[{"op":"set","key":"/a"}],"if":1}`, apitest.AsJSON, "must be JSON of the form"},
		{"POST", batch, `{"ops":[{"op":"set","key":"/b","value":"1","K\u0065y" : "/a"}]}`, apitest.AsJSON, "given twice"},
		{"POST", batch, `{"ops":[{"op":"set","key":"/a","value":"\ud83d"}]}`, apitest.AsJSON, "surrogate"},
		{"POST", batch, `{"ops":[{"op":"set","key":"/a","value":"\ude00\ud83d"}]}`, apitest.AsJSON, "surrogate"},
	}
	for _, d := range memberAndGateway(t, 0) {
		set(d.member, "/a", "kept")
		_, before, _ := d.member.st.Digest()
		for _, tt := range tests {
			want := http.StatusBadRequest
			if strings.HasPrefix(tt.header, "Content-Encoding") {
				want = http.StatusUnsupportedMediaType
			}
			resp, body := apitest.Request(t, d.address, tt.method, tt.target, tt.body, headerLines(tt.header)...)
			if resp.StatusCode != want || !strings.Contains(strings.ReplaceAll(body, `\"`, `"`), tt.cause) {
				t.Errorf("%s: %q: %s %s", d.name, tt, resp.Status, body)
			}
		}
		if _, after, _ := d.member.st.Digest(); after != before {
			t.Errorf("%s: the index went from %d to %d", d.name, before, after)
		}
	}
}

// TestHarmlessInputIsIgnored sends writes that lose nothing although a part is not read.
func TestHarmlessInputIsIgnored(t *testing.T) {
	t.Parallel()
	const key = "/v2/keys/a"
	tests := []struct{ method, target, body, header, want string }{
		{"PUT", key + "?refresh=true&ttl=9", "{}", apitest.AsJSON, `"node":{"key":"/a","value":"kept","expiration"`},
		{"PUT", key + "?refresh=true&ttl=9&prevExist=true", `{"value":null,"ttl":9,"client":"shuttle:1"}`, apitest.AsJSON, `"node":{"key":"/a","value":"kept"`},
		{"PUT", "/v2/keys/d?dir=true", "{}", apitest.AsJSON, `"dir":true`},
		{"PUT", "/v2/keys/d?dir=true&prevExist=true&ttl=99", "{ }\n", apitest.AsJSON, `"ttl":99`},
		{"POST", "/v2/keys/d?dir=true", "null", "Content-Type: -", `"dir":true`},
		{"PUT", key + "?value=new&_=1", "{}", apitest.AsJSON, `"value":"new"`},
		{"PUT", key, "client[id]=7&value=new&note=prevValue", "", `"value":"new"`},
		{"PUT", key, "value=a%3D1%3F&client=7", "", `"value":"a=1?"`},
		{"PUT", key, "value=http://h/?a=1&ttl=9&", "", `"value":"http://h/?a=1"`},
		{"PUT", key, "value=a+b", "", `"value":"a b"`},
		{"PUT", key, "value=a+b%3D%2B%22&client=a b+c&value=2", "", `"value":"a b=+\""`},
		{"PUT", key, `value="Hello world"&ttl=9`, "", `"value":"\"Hello world\""`},
		{"PUT", key, "value=a%2Bb=", "", `"value":"a+b="`},
		{"PUT", key + "?value=a+b=", "", "", `"value":"a b="`},
		{"PUT", key + "?raw=true", "value=a+b=&c", "", `"value":"value=a+b=`},
		{"PUT", key, "client=a=1&flag&value=aGk=", "", `"value":"aGk="`},
		{"PUT", "/v2/keys//c//a..b/...", "value=new", "", `"key":"/c/a..b/..."`},
		{"GET", "/v2/keys/b/../a", "", "", `"key":"/a"`},
		{"POST", "/v2/batch", `{"ops":[{"op":"set","key":"/.../..a/.b"}]}`, apitest.AsJSON, `"key":"/.../..a/.b"`},
		{"PUT", key, "ttl=9&consistent=true", "", `"value":""`},
		{"PUT", key, "value=new", "Content-Encoding: UTF-8", `"value":"new"`},
		{"PUT", key + "?raw=true", "whole", "Content-Range: bytes 0-4/5", `"value":"whole"`},
		{"PUT", key + "?r%61w=true", "value=1", "", `"value":"value=1"`},
		{"DELETE", key, "{}", apitest.AsJSON, `"delete"`},
		{"DELETE", key, "", "Content-Encoding: gzip", `"delete"`},
		{"POST", "/v2/batch", "\ufeff" + `{"ops":[{"op":"set","key":"/a","value":"\ud83d\ude00 \\ud83d \"key\":"}]}`, apitest.AsJSON, `"value":"😀 \\ud83d \"key\":"`},
	}
	for _, d := range memberAndGateway(t, 0) {
		for _, tt := range tests {
			set(d.member, "/a", "kept")
			resp, body := apitest.Request(t, d.address, tt.method, tt.target, tt.body, headerLines(tt.header)...)
			if resp.StatusCode >= http.StatusBadRequest || !strings.Contains(body, tt.want) {
				t.Errorf("%s: %q: %s %s", d.name, tt, resp.Status, body)
			}
		}
	}
}

func headerLines(header string) []string {
	if header == "" {
		return nil
	}
	return []string{header}
}
