package httpapi_test

import (
	"testing"

	"golang.org/x/net/http2"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// nghttp2 closes a connection on which SETTINGS_NO_RFC7540_PRIORITIES changes. net/http sends it since Go 1.27.
func TestPlainHTTP2KeepsItsPrioritySetting(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		conn := dialHTTP2(t, apitest.Serve(t, apitest.V3Node(t), httpapi.Config{}), prefaceAndSettings)
		framer := http2.NewFramer(conn, conn)
		var values []uint32
		for len(values) < 2 {
			frame, err := framer.ReadFrame()
			if err != nil {
				t.Fatal(err)
			}
			settings, ok := frame.(*http2.SettingsFrame)
			if !ok || settings.IsAck() {
				continue
			}
			value, _ := settings.Value(0x9)
			values = append(values, value)
			if len(values) == 1 {
				const get = "\x82\x86\x04\x08/version\x01\x01h" // GET, http, :path, :authority
				_ = framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte(get), EndHeaders: true, EndStream: true})
				_ = framer.WriteSettingsAck()
			}
		}
		if values[0] != values[1] {
			t.Errorf("the setting changes from %d to %d", values[0], values[1])
		}
	})
}
