package s3

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func readAll(t *testing.T, l *Location) ([]byte, error) {
	r, err := l.Open(WithRetries(t.Context(), func(string) {}))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

// misbehave responds to a download of the store as fault says.
func misbehave(s *fakeStore, fault string, w http.ResponseWriter, r *http.Request) {
	switch fault {
	case "silent":
		<-r.Context().Done()
		return
	case "down":
		panic(http.ErrAbortHandler)
	case "busy":
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	case "denied":
		w.WriteHeader(http.StatusForbidden)
		return
	case "no-ranges":
		r.Header.Del("Range")
	case "wrong-range":
		r.Header.Set("Range", "bytes=1-")
	}
	response := httptest.NewRecorder()
	s.s3.ServeHTTP(response, r)
	for name, values := range response.Header() {
		w.Header()[name] = values
	}
	if fault == "replaced" {
		w.Header().Set("ETag", `"other"`)
	}
	if strings.HasPrefix(fault, "chunked") {
		w.Header().Del("Content-Length")
	}
	w.WriteHeader(response.Code)
	if strings.HasSuffix(fault, "break") || fault == "stall" {
		_, _ = w.Write(response.Body.Next(1000))
		w.(http.Flusher).Flush()
		if fault == "stall" {
			<-r.Context().Done()
		}
		panic(http.ErrAbortHandler)
	}
	_, _ = w.Write(response.Body.Bytes())
}

func TestDownloadResumes(t *testing.T) {
	// Each word is the fault of one request. The last one repeats.
	for faults, want := range map[string]string{
		"break ok":              "",
		"break":                 "",
		"stall":                 "",
		"silent ok":             "",
		"break no-ranges":       "",
		"chunked":               "",
		"chunked-break chunked": "",
		"break down down down down down down down down down ok": "",

		"silent":            "no progress for 15s",
		"stall silent":      "broke after 1000 bytes and could not be resumed, which says nothing about the backup: no progress",
		"break break down":  "broke after 2000 bytes",
		"break denied":      "Access Denied",
		"break replaced":    "the object was replaced",
		"break wrong-range": "wrong range",
	} {
		t.Run(faults, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, words := newStore(t), strings.Fields(faults)
				data := save(t, s.location(t, "s3://bucket"), "a", 9500)
				var requests atomic.Int64
				s.setIntercept(func(w http.ResponseWriter, r *http.Request) bool {
					misbehave(s, words[min(int(requests.Add(1)), len(words))-1], w, r)
					return true
				})
				got, err := readAll(t, s.location(t, "s3://bucket/a?region=r"))
				switch {
				case !bytes.HasPrefix(data, got):
					t.Error("wrong bytes came back")
				case want == "" && (err != nil || len(got) != len(data)):
					t.Errorf("%d of %d bytes, %v", len(got), len(data), err)
				case want != "" && (err == nil || !strings.Contains(err.Error(), want)):
					t.Errorf("got %v, want %q", err, want)
				case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
					t.Errorf("%v looks like the end of the object", err)
				}
			})
		})
	}
}

func TestSlowReaderIsNoStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t)
		save(t, s.location(t, "s3://bucket"), "a", 100_000)
		r, err := s.location(t, "s3://bucket/a").Open(t.Context())
		must(t, err)
		defer r.Close()
		s.seen()
		time.Sleep(time.Hour) // of the fake clock
		if n, err := io.Copy(io.Discard, r); n != 100_000 || err != nil || len(s.seen()) > 0 {
			t.Errorf("%d bytes, %v; or it has connected again", n, err)
		}
	})
}

func TestCommandsOutlastAnOutage(t *testing.T) {
	for _, c := range []struct {
		fault        string
		outage, most time.Duration
		works        bool
	}{
		{"busy", 55 * time.Second, time.Minute, true},
		{"down", 55 * time.Second, time.Minute, true},
		{"silent", 40 * time.Second, time.Minute, true},
		{"busy", time.Hour, 70 * time.Second, false},
		{"denied", time.Hour, 0, false},
	} {
		for _, listing := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				s, start, warnings := newStore(t), time.Now(), 0
				save(t, s.location(t, "s3://bucket"), "a", 10)
				s.setIntercept(func(w http.ResponseWriter, r *http.Request) bool {
					out := time.Since(start) < c.outage
					if out {
						misbehave(s, c.fault, w, r)
					}
					return out
				})
				ctx, l := WithRetries(t.Context(), func(string) { warnings++ }), s.location(t, "s3://bucket")
				request := func() error {
					if listing {
						_, err := l.List(ctx, "")
						return err
					}
					r, err := l.Get(ctx, "a")
					if err != nil {
						return err
					}
					return r.Close()
				}
				if err := errors.Join(request(), request()); (err == nil) != c.works || time.Since(start) > c.most || (warnings == 1) != (c.most > 0) {
					t.Errorf("%s for %v, listing %t: %d warnings, and after %v: %v", c.fault, c.outage, listing, warnings, time.Since(start), err)
				}
			})
		}
	}
}

// SeaweedFS responds to the download of a folder with an empty object. Unlike an empty file, it has no ETag.
func TestFolderIsNoObject(t *testing.T) {
	s := newStore(t)
	for etag, want := range map[string]error{`""`: fs.ErrNotExist, `"d41d8cd98f00b204e9800998ecf8427e"`: nil} {
		s.setIntercept(func(w http.ResponseWriter, _ *http.Request) bool {
			w.Header().Set("ETag", etag)
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			return true
		})
		if _, err := readAll(t, s.location(t, "s3://bucket/prod?endpoint=store.test&region=here")); !errors.Is(err, want) {
			t.Errorf("with the ETag %s: %v, want %v", etag, err, want)
		}
	}
}
