package cli

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/openapi/client"
)

// Point is a place in the history as the user gave it: an index or revision, or else a time.
// The zero value is the present. It is a pflag.Value.
type Point[N int64 | uint64] struct {
	Number N
	Time   *time.Time
}

// Bind adds the flag --at, and the released flag of the given name, which means the same.
func (p *Point[N]) Bind(flags *pflag.FlagSet, name string) {
	flags.Var(p, "at", "read the state at this `time`, such as 10m or 14:02, or right after an index or revision")
	flags.Var(p, name, "the same as --at")
}

// Set reads a number as the flags for numbers do, or else a time.
func (p *Point[N]) Set(text string) error {
	if n, err := strconv.ParseUint(text, 0, 64); err == nil && N(n) >= 0 {
		*p = Point[N]{Number: N(n)}
	} else if n, err := strconv.ParseInt(text, 0, 64); err == nil && N(n) <= 0 {
		*p = Point[N]{Number: N(n)}
	} else if text == "now" { // by the cluster's clock
		*p = Point[N]{}
	} else {
		return p.SetTime(text)
	}
	return nil
}

// SetTime reads a time. Without a zone it is local.
func (p *Point[N]) SetTime(text string) error {
	at, err := timefmt.Parse(text, time.Now(), time.Local)
	if err == nil && at.IsZero() { // to the client it would mean the present
		err = errors.New("the year 1 is before the history")
	}
	*p = Point[N]{Time: &at}
	return err
}

// String returns no default.
func (*Point[N]) String() string { return "" }

// Type names the value in help texts.
func (*Point[N]) Type() string { return "when" }

// IndexFinder finds the index or revision that shows a key at a time.
type IndexFinder interface {
	IndexAt(ctx context.Context, key string, at time.Time) (uint64, error)
}

// Resolve sets p.Number from p.Time, if there is a time, and tells the user both.
func (p *Point[N]) Resolve(ctx context.Context, app *App, f IndexFinder, key string) error {
	if p.Time == nil {
		return nil
	}
	index, err := f.IndexAt(ctx, key, *p.Time)
	if err != nil {
		return err
	}
	p.Number = N(index)
	app.Warnf("%s is %s %d.", timefmt.Format(*p.Time, time.Local), app.IndexName(), index)
	return nil
}

// WarnUnknown names the keys of client.GetOptions.Unknown, if there are any, and says what becomes of them.
func (a *App) WarnUnknown(keys []string, fate string) {
	if len(keys) > 0 {
		names := strings.Join(slices.Compact(slices.Sorted(slices.Values(keys))), ", ")
		a.Warnf("Keys whose past is unknown are %s, at or below: %s", fate, Printable(names))
	}
}

// V3Times asks a member about the times of revisions. The user must be allowed to read the key of each question.
type V3Times struct {
	Client  *clientv3.Client
	Timeout time.Duration
}

// V3Times returns the V3Times of c.
func (a *App) V3Times(c *clientv3.Client) V3Times { return V3Times{c, a.Connection.BulkTimeout()} }

// IndexAt implements IndexFinder.
func (t V3Times) IndexAt(ctx context.Context, key string, at time.Time) (uint64, error) {
	answer, err := t.ask(ctx, key, 0, timefmt.RevisionAtKey, timefmt.Format(at, at.Location()))
	if err != nil {
		return 0, err
	}
	if answer == "" {
		return 0, client.ErrTimeIgnored
	}
	return strconv.ParseUint(answer, 10, 63)
}

// TimeOf returns when a revision was made, or nil if the server does not say.
func (t V3Times) TimeOf(ctx context.Context, key string, revision int64) (*time.Time, error) {
	answer, err := t.ask(ctx, key, revision, timefmt.TimeOfKey, "revision")
	if answer == "" {
		return nil, err
	}
	at, err := time.Parse(time.RFC3339, answer)
	return &at, err
}

func (t V3Times) ask(ctx context.Context, key string, revision int64, question, value string) (string, error) {
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(ctx, question, value), t.Timeout)
	defer cancel()
	var header metadata.MD
	r := &pb.RangeRequest{Key: []byte(max(key, "\x00")), Revision: revision, CountOnly: true}
	if _, err := clientv3.RetryKVClient(t.Client).Range(ctx, r, grpc.Header(&header)); err != nil || len(header[question]) == 0 {
		return "", clientv3.ContextError(ctx, err)
	}
	return header[question][0], nil
}
