package longarchive

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/witan-kv/witan/cluster/archive"
)

// Server is an S3 server that needs no credentials, and delays each request.
type Server struct {
	Generated string // the URL of the Archive, which can only be read
	Live      string // the URL of an ordinary bucket in memory

	Listed, Uploaded atomic.Int64 // bytes in the bodies of Live's listings and uploads

	archive *Archive
	latency time.Duration
	live    http.Handler
	http    http.Server
}

// Serve starts a Server at an address such as 127.0.0.1:0. a may be nil.
func Serve(address string, a *Archive, latency time.Duration) (*Server, error) {
	backend := s3mem.New()
	if err := backend.CreateBucket("live"); err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	query := fmt.Sprintf("?endpoint=http://%s&region=local&anonymous=true", l.Addr())
	s := &Server{Generated: "s3://generated" + query, Live: "s3://live" + query, archive: a, latency: latency, live: gofakes3.New(backend).Server()}
	s.http.Handler = http.HandlerFunc(s.serve)
	go func() { _ = s.http.Serve(l) }() // until Close
	return s, nil
}

// ListingBytes returns the size of a listing of the first 1,000 files in Live's archive.
func (s *Server) ListingBytes() int64 {
	response := httptest.NewRecorder()
	s.live.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/live/?list-type=2&prefix="+archive.Root, nil))
	return int64(response.Body.Len())
}

// Close stops the server.
func (s *Server) Close() error { return s.http.Close() }

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	time.Sleep(s.latency)
	key, generated := strings.CutPrefix(r.URL.Path, "/generated/")
	switch listing := r.URL.Query().Has("list-type"); {
	case !generated || s.archive == nil:
		if s.Uploaded.Add(max(r.ContentLength, 0)); listing {
			w = countingWriter{w, &s.Listed}
		}
		s.live.ServeHTTP(w, r)
	case r.Method != http.MethodGet:
		w.WriteHeader(http.StatusForbidden)
	case listing:
		s.archive.serveListing(w, r.URL.Query().Get("prefix"))
	default:
		s.archive.serveFile(w, r, key)
	}
}

type countingWriter struct {
	http.ResponseWriter
	bytes *atomic.Int64
}

func (c countingWriter) Write(p []byte) (int, error) {
	c.bytes.Add(int64(len(p)))
	return c.ResponseWriter.Write(p)
}

func (a *Archive) serveFile(w http.ResponseWriter, r *http.Request, key string) {
	n, ok := archive.ParseName(key)
	if seq := int(n.Seq); !ok || !slices.Contains(a.chains, n.Chain) || seq < 1 || seq >= len(a.progress) ||
		n.Base && a.snapshots[seq] == nil || a.name(n.Chain, seq, n.Base).String() != key {
		http.NotFound(w, r)
		return
	}
	var b bytes.Buffer
	if err := a.write(&b, n); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("ETag", strconv.Quote(fmt.Sprint(n.Seq)))
	http.ServeContent(w, r, "", n.To, bytes.NewReader(b.Bytes()))
}

// serveListing responds with one page. An object has the usual fields, because parsing them is most of the client's work.
func (a *Archive) serveListing(w http.ResponseWriter, prefix string) {
	b := []byte("<ListBucketResult>")
	for _, name := range a.list(prefix) {
		if strings.HasSuffix(name, "/") {
			b = fmt.Appendf(b, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", name)
		} else {
			b = fmt.Appendf(b, "<Contents><Key>%s</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>&quot;%032d&quot;</ETag>"+
				"<Size>1000</Size><StorageClass>STANDARD</StorageClass></Contents>", name, 0)
		}
	}
	_, _ = w.Write(append(b, "</ListBucketResult>"...))
}

// list is archive.Target.List. The paths of a chain's pieces sort by Seq, so it searches for them.
func (a *Archive) list(prefix string) (names []string) {
	add := func(path string) bool {
		rest, ok := strings.CutPrefix(path, prefix)
		if ok {
			names = append(names, prefix+strings.SplitAfter(rest, "/")[0])
		}
		return ok
	}
	for _, c := range a.chains {
		for seq := range a.snapshots {
			add(a.name(c, seq, true).String())
		}
		firstFrom := func(path string) int {
			return 1 + sort.Search(len(a.progress)-1, func(i int) bool { return a.name(c, i+1, false).String() >= path })
		}
		for seq := firstFrom(prefix); seq < len(a.progress) && add(a.name(c, seq, false).String()); seq++ {
			if last := names[len(names)-1]; strings.HasSuffix(last, "/") {
				seq = firstFrom(last+"\xff") - 1
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
