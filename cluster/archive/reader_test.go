package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster/archive/archivetest"
	"github.com/witan-kv/witan/internal/formats"
)

// counterState is a State whose log has entry n at second n. It rejects a log with a hole.
type counterState struct {
	base    Name
	applied uint64
}

func (s *counterState) Apply(r *Record, _ string, changed func(Change)) error {
	if r.RaftIndex > s.applied+1 {
		return fmt.Errorf("entry %d after %d", r.RaftIndex, s.applied)
	}
	if r.RaftIndex > s.applied && changed != nil {
		changed(Change{Index: r.RaftIndex, User: s.base.Member})
	}
	s.applied = max(s.applied, r.RaftIndex)
	return nil
}

func (s *counterState) WriteBackup(_ context.Context, w io.Writer, _ time.Time) error {
	_, err := fmt.Fprintf(w, "%s:%d-%d", s.base.Member, s.base.To.Unix(), s.applied)
	return err
}

func (s *counterState) Position() (uint64, int64) { return s.applied, 0 }

func (*counterState) Close() error { return nil }

func loadCounter(_ context.Context, base Name, r io.Reader) (State, error) {
	_, err := ReadBase(r, base, nil)
	return &counterState{base, uint64(base.To.Unix())}, err
}

// drawChain saves a chain that is drawn as "MEMBER FOUNDING NUMBER|PIECES", with a character for each 4 seconds:
//
//	.  a piece     B  a piece and a base     b  a piece and a cut base     ?  a base without its piece
//	~  behind      x  a cut piece            n  of a newer format          _  a missing piece
//	>  no piece, and the member's clock is 4 seconds further ahead
func drawChain(t *testing.T, target Target, drawing string) {
	t.Helper()
	head, pieces, _ := strings.Cut(drawing, "|")
	n := Name{Chain: Chain{ClusterID: 0xc, Nonce: uint64(len(pieces))}}
	if _, err := fmt.Sscan(head, &n.Member, &n.Founding, &n.Number); err != nil {
		t.Fatal(err)
	}
	save := func(n Name, content string, cut bool) {
		if cut {
			content = content[:len(content)-1]
		}
		if err := target.Save(t.Context(), n.String(), func(w io.Writer) error { _, err := io.WriteString(w, content); return err }); err != nil {
			t.Fatal(err)
		}
	}
	for i, kind := range pieces {
		if kind == ' ' || kind == '>' {
			continue
		}
		n.Seq++
		n.From, n.To, n.Behind = time.Unix(int64(4*i), 0), time.Unix(int64(4*i+4), 0), kind == '~'
		if !n.Behind {
			n.Progress = uint64(i - strings.Count(pieces, ">"))
		}
		var records []Record
		for s := n.From.Unix() + 1; s <= n.To.Unix(); s++ {
			records = append(records, Record{Time: time.Unix(s, 0), RaftIndex: uint64(s)})
		}
		var piece, base strings.Builder
		baseName := Name{Chain: n.Chain, Base: true, Seq: n.Seq, From: n.To, To: n.To, Progress: n.Progress}
		if err := errors.Join(WritePiece(&piece, n, records), WriteBase(&base, baseName, BaseHeader{}, nil)); err != nil {
			t.Fatal(err)
		}
		if kind == 'n' {
			save(n, strings.Replace(piece.String(), formats.Archive, "witan-archive/9", 1), false)
		} else if kind != '_' && kind != '?' {
			save(n, piece.String(), kind == 'x')
		}
		if strings.ContainsRune("Bb?", kind) {
			save(baseName, base.String(), kind == 'b')
		}
	}
}

// readDrawn runs "at SECOND|latest [FOUNDING]", "verify" or "changes [FROM TO]". It returns all output, with times as @SECOND.
func readDrawn(t *testing.T, target Target, command string) string {
	t.Helper()
	var out strings.Builder
	words := append(strings.Fields(command), "", "")
	second := func(word string, otherwise time.Time) time.Time {
		if n, err := strconv.ParseInt(word, 10, 64); err == nil {
			return time.Unix(n, 0)
		}
		return otherwise
	}
	r := Reader{Target: target, Load: loadCounter, Warn: func(w string) { fmt.Fprintf(&out, "[%s] ", w) }}
	if words[0] == "at" {
		r.Founding = words[2]
	}
	err := r.Open(t.Context())
	switch {
	case err != nil:
	case words[0] == "at":
		_, err = r.Replay(t.Context(), second(words[1], Latest), &out)
	case words[0] == "verify":
		err = r.Verify(t.Context(), &out)
	default:
		err = r.Changes(t.Context(), Span{second(words[1], time.Time{}), second(words[2], Latest)}, "", func(c Change) { fmt.Fprint(&out, c.User, c.Index, " ") })
	}
	if err != nil {
		fmt.Fprint(&out, "FAILED ", err)
	}
	return regexp.MustCompile(`1970-01-01T00:00:0?(\d+)Z`).ReplaceAllString(strings.Join(strings.Fields(out.String()), " "), "@$1")
}

// matchesDots reports whether got equals want, in which … stands for any text.
func matchesDots(want, got string) bool {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*") + "$").MatchString(got)
}

func TestReaderChoosesFiles(t *testing.T) {
	for _, c := range []struct{ chains, command, want string }{
		{"a f 1|B..B..", "at 15", "a:4-15"},
		{"a f 1|B..B..", "at 16", "a:16-16"},
		{"a f 1|B..B..", "at latest", "a:16-24"},
		{"a f 1|B..B..", "at 3", "FAILED @3 …the first moment that can is @4"},
		{"a f 1|B..B..", "at 25", "FAILED @25 is after the end…@4 to @24…latest"},
		{"a f 1|B.,a f 2|   B.", "at 10", "FAILED …gap…@8 and @16"},

		{"a f 1|B.x..", "at 8", "a:4-8"},
		{"a f 1|B.x..", "at 9", "FAILED …0003-…cut off; the last moment before it is @8 …"},
		{"a f 1|B._..", "at latest", "FAILED …0003-*.piece: the file is missing; the last moment before it is @8 …--at @8"},
		{"a f 1|B.x", "at latest", "FAILED …--at @8"},
		{"a f 1|B.?", "at latest", "FAILED …missing…--at @8"},
		{"a f 1|B.n", "at latest", "FAILED …witan-archive/9…or a later one…the same moment again"},
		{"a f 1|B._B.", "at latest", "[…missing…] a:16-20"},
		{"a f 1|B..b.", "at 18", "[….base: the file is damaged…] a:4-18"},
		{"a f 1|b.", "at latest", "FAILED …no moment…"},
		{"a f 1|B.,a f 2|   ..", "at latest", "FAILED …its base is missing…--at @8"},

		{"a f 1|B..,b f 1|B....", "at 10", "a:4-10"},
		{"a f 1|B..,b f 1|B....", "at latest", "b:4-20"},
		{"a f 1|Bx...,b f 1|B...", "at 10", "[…damaged…] b:4-10"},
		{"a f 1|Bx...,b f 1|B...", "at latest", "[…damaged…] b:4-16"},
		{"a f 1|Bx...,b f 1|B.", "at latest", "FAILED …damaged…--at @8"},
		{"a f 1|B.~~.", "at 12", "FAILED …@8 and @16"},
		{"a f 1|B.~~.,b f 1|B...", "at 12", "b:4-12"},
		{"a f 1|B.~~~~,b f 1|B..", "at latest", "b:4-12"},
		{"a f 1|>>>>>>>>B.,b f 1|B...", "at latest", "[…a-c_f… begins after …b-c_f… ends…set back…] b:4-16"},
		{"a f 1|>>>>>>>>B.,b f 1|B...", "changes 15 16", "[…set back…] b15 b16"},
		{"a f 1|        B.,b f 1|B...", "at latest", "a:36-40"},
		{"a f 1|>>>>>>B...,b f 1|B..........", "at 36", "[a clock was wrong, …a-c_f…b-c_f…] a:28-36"},
		{"a f 1|B..........,b f 1|>>>>>>B...", "at 20", "[a clock was wrong, …] a:4-20"},
		{"a f 1|B.~~", "at latest", "[…was behind…] a:4-16"},
		{"a f 1|B.~~~", "at 16", "[…was behind…] a:4-16"},

		{"a f 1|B..,b e 1|    B.", "at latest", "FAILED …--founding c_f @4 to @12…--founding c_e @20 to @24…"},
		{"a f 1|B..,b e 1|    B.", "at latest c_f", "a:4-12"},
		{"a f 1|B..,b e 1|    B.", "at 22", "[…only c_e…] b:20-22"},
		{"a f 1|B..,b e 1|    B.", "at 14", "FAILED no timeline of the archive has that time…@4 to @12…@20 to @24…"},
		{"a f 1|B..,b e 1|    B.", "changes", "FAILED the archive holds several timelines. Each…"},
		{"a f 1|B..,b e 1|B..", "at 8", "FAILED …several timelines…"},
		{"a f 1|Bx.,b e 1|B..", "at 8 f", "FAILED …damaged…"},
		{"a f 1|B..", "at 8 d", `FAILED the archive has no founding "d"…`},

		// A copy has the chains from before and after the target was emptied.
		{"a f 1|B.,a f 2|  B.,a f 1|    B.", "at latest", "a:20-24"},
		{"a f 7|B.,a f 1|  B.", "at latest", "a:12-16"},
		{"a f 1|B.,a f 1|  B.,a f 2|    B.", "at 6", "a:4-6"},
		{"a f 7|B.,a f 1|   Bx", "at latest", "FAILED …damaged…--at @16"},
		{"a f 7|B.....,a f 1|>>>>>>>B.", "at latest c_f.02", "a:32-36"},

		// The later chain lies wholly below the earlier one: after a wrong clock, and after a set-back.
		{"a f 1|>>>>>>>>B.,a f 2|  B.", "at latest", "[…a clock was wrong…] a:12-16"},
		{"a f 2|>>>>>>>>B.,a f 1|  B.", "at latest", "FAILED …several timelines…"},

		// The cluster was set back to a snapshot of its disks, and has used the same indexes again.
		{"a f 1|B.....,a f 2|>>>>>>>B.", "at latest", "FAILED …--founding c_f.01 @4 to @24…--founding c_f.02 @32 to @36…"},
		{"a f 1|B.....,a f 2|>>>>>>>B.", "at latest f.01", "a:4-24"},
		{"a f 1|B.....,a f 2|>>>>>>>B.", "at 20", `[…only c_f.01…saved by ["a"]] a:4-20`},
		{"a f 1|B.....,a f 2|>>>>>>>B.", "changes 33 34", "[…only c_f.02…] a33 a34"},
		{"a f 1|B.....,a f 2| B.", "at latest c_f.02", "a:8-12"},
		{"a f 1|B..,a f 2|>>>>>>>B.,b f 1|B.....", "at latest c_f.01", "b:4-24"},
		{"a f 1|B..,a f 2|>>>>>>>B.,b f 1|B.....", "at latest c_f.02", "a:32-36"},
		{"a f 1|B..,a f 2|>>>>>>>B.,b f 1|B..,b f 2|>>>>B.......", "at latest c_f.02", "b:20-48"},
		{"a f 1|B..,a f 2|>>>>B..,a f 3|>>>>>>>>B.", "at latest c_f.03", "a:36-40"},

		{"a f 1|B..B.~.", "verify", "…pieces: 7 can be restored: @4 to @20 can be restored: @24 to @28"},
		{"a f 1|B.x.B.", "verify", "…@4 to @8 can be restored: @20 to @24 FAILED …0003-…before it is @8"},
		{"a f 1|B.b.x", "verify", "…@4 to @16 FAILED ….base: …0005-…@16"},
		{"a f 1|..", "verify", "…FAILED …base is missing…"},
		{"a f 1|..,a f 2|  B.", "verify", "…@12 to @16 […base is missing or still being saved]"},

		{"a f 1|B.B.", "changes 7 13", "a7 a8 a9 a10 a11 a12 a13"},
		{"a f 1|B.~.,b f 1|B...", "changes 8 13", "a8 b9 b10 b11 a12 a13"},
		{"a f 1|B.~.", "changes 8 13", "[…behind from @8 to @12…--at @8] a8 a9 a10 a11 a12 a13"},
		{"a f 1|B.,a f 2|  B..,b f 1|B....", "changes 8 17", "a8 b9 b10 b11 b12 b13 b14 b15 b16 a17"},
		{"a f 1|B.,a f 2|  B..,b f 1|B....", "at 16", "b:4-16"},
		{"a f 1|B.,a f 2|  B..,b f 1|B....", "at 17", "a:12-17"},
		{"a f 1|B.x,b f 1|B..", "changes", "a5 a6 a7 a8 b9 b10 b11 b12 […damaged…]"},
		{"a f 1|B.xB.", "changes 8 17", "a8 […from @8 to @16] a17 FAILED …damaged…"},
		{"a f 1|B.", "changes 30 40", "FAILED …only @0 to @8"},
	} {
		target := new(archivetest.Target)
		for chain := range strings.SplitSeq(c.chains, ",") {
			drawChain(t, target, chain)
		}
		if got := readDrawn(t, target, c.command); !matchesDots(c.want, got) {
			t.Errorf("%s: %s\n got %s\nwant %s", c.chains, c.command, got, c.want)
		}
	}
}

func TestVerifyWhileRetentionRuns(t *testing.T) {
	target := new(archivetest.Target)
	drawChain(t, target, "a f 1|B..B.")
	r := Reader{Target: target, Load: loadCounter}
	if err := r.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	c := r.foundings[0][0]
	err := errors.Join(target.Remove(t.Context(), c.bases[0].String()), target.Remove(t.Context(), c.nameOf(c.pieces[0]).String()), r.Verify(t.Context(), io.Discard))
	if spans := r.Spans(); err != nil || len(spans) != 1 || spans[0].From.Unix() != 16 {
		t.Errorf("%v, %v", spans, err)
	}
}

func TestFullScratchDiskIsNoDamage(t *testing.T) {
	target := new(archivetest.Target)
	drawChain(t, target, "a f 1|B.B.")
	r := Reader{Target: target, Load: func(context.Context, Name, io.Reader) (State, error) { return nil, syscall.ENOSPC }}
	if err := errors.Join(r.Open(t.Context()), r.Verify(t.Context(), io.Discard)); !errors.Is(err, syscall.ENOSPC) || len(r.Spans()) != 1 {
		t.Errorf("%v, %v", r.Spans(), err)
	}
}

// brokenDownloads cuts the transfer of the third piece of member a.
type brokenDownloads struct{ Target }

func (b brokenDownloads) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if n, _ := ParseName(name); n.Member == "a" && n.Seq == 3 {
		return io.NopCloser(iotest.ErrReader(io.ErrUnexpectedEOF)), nil
	}
	return b.Target.Get(ctx, name)
}

func TestFailedDownloadLeadsToNoEarlierMoment(t *testing.T) {
	target := new(archivetest.Target)
	drawChain(t, target, "a f 1|B...")
	for _, command := range []string{"at latest", "at 14", "verify", "changes"} {
		if _, failure, _ := strings.Cut(readDrawn(t, brokenDownloads{target}, command), "FAILED"); !strings.Contains(failure, "EOF") || strings.Contains(failure, "@") {
			t.Errorf("%s: %s", command, failure)
		}
	}
	drawChain(t, target, "b f 1|B...")
	if got := readDrawn(t, brokenDownloads{target}, "at 14"); !matchesDots("[…EOF]… b:4-14", got) {
		t.Errorf("with a second member: %s", got)
	}
	var down atomic.Bool
	target.SetFault(func(_ context.Context, name string) error {
		if down.CompareAndSwap(false, strings.HasSuffix(name, ".base")) {
			return nil
		}
		return errors.New("503")
	})
	if got := readDrawn(t, target, "at latest"); got != "FAILED 503 "+ErrNotRead.Error() {
		t.Errorf("in an outage: %s", got)
	}
}

func TestLongArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency = 30 * time.Millisecond
		target, folder := new(archivetest.Target), strings.Repeat(".", piecesPerFolder-1)
		drawChain(t, target, "a f 1|B"+folder+"b"+folder+"B"+folder[:30])
		var listings atomic.Int64
		target.SetFault(func(_ context.Context, name string) error {
			if strings.HasSuffix(name, "/0000000/") {
				listings.Add(1)
			}
			time.Sleep(latency)
			return nil
		})
		for _, c := range []struct {
			command, want string
			listings      int64 // of the oldest folder
		}{
			{"at latest", "a:8004-8124", 0},
			{"changes 8100 8101", "a8100 a8101", 0},
			{"at 3999", "a:4-3999", 1},
			{"at 4100", "[…damaged…] a:4-4100", 1},
			{"changes 4100 4101", "a4100 a4101 […damaged…]", 1},
			{"at 9000", "FAILED …which has @4 to …", 1},
			{"verify", "…pieces: 2031 can be restored: @4 to …", 1},
		} {
			start := time.Now()
			got := readDrawn(t, target, c.command)
			if n, trips := listings.Swap(0), int(time.Since(start)/latency); !matchesDots(c.want, got) || n != c.listings || trips > 60 {
				t.Errorf("%s: %d listings, %d round trips: %s", c.command, n, trips, got)
			}
		}
	})
}

func TestAgeOfArchive(t *testing.T) {
	for chains, want := range map[string]time.Duration{
		"a f 1|B.,b f 1|B...":         24 * time.Second,
		"a f 1|B.,a e 1|   B":         24 * time.Second,
		"a f 1|B.~~~":                 32 * time.Second,
		"a f 1|B.,a f 2|  ....":       32 * time.Second,
		"a f 1|>>>>>>>>B.,a f 2|  B.": 24 * time.Second,
	} {
		r := Reader{Target: new(archivetest.Target)}
		for chain := range strings.SplitSeq(chains, ",") {
			drawChain(t, r.Target, chain)
		}
		err := r.Open(t.Context())
		if got, _ := r.Age(time.Unix(40, 0)); got != want || err != nil {
			t.Errorf("%s: %v, %v", chains, got, err)
		}
	}
}

// Spans returns the listed moments that can be restored, unless a file that was not read yet is damaged.
func (r *Reader) Spans() (spans []Span) {
	for _, f := range r.foundings {
		spans = append(spans, f.spans()...)
	}
	return spans
}
