package httpserver

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestLengthCounter sends requests whose bodies look like requests, cut into reads at random. Every
// chunked request is admitted up to the first with two lengths, and none from there on.
func TestLengthCounter(t *testing.T) {
	lines := rapid.SampledFrom([]string{
		"Content-Length: 2\r\n", "Transfer-Encoding: chunked\r\n", "\r\n", "\n", "0\r\n", "PUT / HTTP/1.1\r\n", "PUT / HTTP/1.0\r\n", "x",
	})
	rapid.Check(t, func(t *rapid.T) {
		var stream strings.Builder
		var admitted []bool // for each chunked request
		sound := true
		for range rapid.IntRange(1, 6).Draw(t, "requests") {
			body := strings.Join(rapid.SliceOfN(lines, 1, 8).Draw(t, "body"), "")
			chunks := fmt.Sprintf("%X\r\n%s\r\n%x;a=b\r\n%s\r\n0\r\nTrailer: 1\r\n\r\n", len(body), body, len(body), body)
			eol := rapid.SampledFrom([]string{"\r\n", "\n"}).Draw(t, "eol")
			stream.WriteString("POST /" + strings.Repeat("a", rapid.IntRange(0, 60).Draw(t, "path")) + " HTTP/1.1" + eol)
			length, coding := fmt.Sprint("content-LENGTH:  ", len(body), eol), "Transfer-Encoding:chunked"+eol
			switch rapid.IntRange(0, 3).Draw(t, "kind") {
			case 0:
				stream.WriteString(eol + "\r\n") // an empty line may follow a POST
			case 1:
				stream.WriteString(length + eol + body)
			case 2:
				stream.WriteString(coding + eol + chunks)
				admitted = append(admitted, sound)
			case 3:
				stream.WriteString(rapid.SampledFrom([]string{length + coding, coding + length}).Draw(t, "both") + eol + chunks)
				admitted, sound = append(admitted, false), false
			}
		}
		var l LengthCounter
		for rest := []byte(stream.String()); len(rest) > 0; {
			n := min(rapid.IntRange(1, 200).Draw(t, "read"), len(rest))
			l.Scan(rest[:n])
			rest = rest[n:]
		}
		if fault := l.fault(&http.Request{}); fault != "" {
			t.Fatalf("a request without chunks: %s", fault)
		}
		for i, want := range admitted {
			if fault := l.fault(&http.Request{TransferEncoding: []string{"chunked"}}); (fault == "") != want {
				t.Fatalf("chunked request %d of %q: %q", i, stream.String(), fault)
			}
		}
	})
}
