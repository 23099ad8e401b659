package grpcserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestShortWritesPassLaterAnswersToPings(t *testing.T) {
	const ack = bandwidthAck
	const writeBytes = passBytes // as on a server with little memory, where a full buffer is short enough to pass
	most, full := strings.Repeat("x", passBytes-1), strings.Repeat("x", writeBytes)
	for name, c := range map[string]struct {
		in          []string
		now, atLast string
	}{
		"short writes":                   {[]string{ack, "a", "b"}, "ab", ack},
		"too many":                       {[]string{ack, most, "a", "b"}, most + "a" + ack + "b", ""},
		"a long write":                   {[]string{ack, "a", full}, "a" + ack + full, ""},
		"a write that splits a frame":    {[]string{ack, full, "a"}, ack + full + "a", ""},
		"a value that ends like the ack": {[]string{full, "", ack, "a"}, full + ack + "a", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			log := writeLog{writes: make(chan string, 8)}
			conn := &conn{Conn: log, server: &Server{writeBytes: writeBytes}, ack: delayedAck{pings: averagedPings}}
			conn.writeMu.Lock()
			for _, p := range c.in {
				if n, err := conn.writeLocked([]byte(p)); n != len(p) || err != nil {
					t.Fatalf("%s: wrote %d of %d bytes: %v", name, n, len(p), err)
				}
			}
			conn.writeMu.Unlock()
			for _, want := range []string{c.now, c.atLast} {
				time.Sleep(ackDelay * 2 / 3)
				var got strings.Builder
				for len(log.writes) > 0 {
					got.WriteString(<-log.writes)
				}
				if got.String() != want {
					t.Errorf("%s: wrote %q, want %q", name, strings.ReplaceAll(got.String(), "x", ""), strings.ReplaceAll(want, "x", ""))
				}
			}
		})
	}
}
