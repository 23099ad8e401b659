package v3rest

import (
	"net/http"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/rest"
)

// condition is what If-Match and If-None-Match ask of a key, whose entity tag is its mod_revision.
type condition struct{ match, noneMatch tags }

// tags are the revisions in a header, or nil without the header.
type tags []int64

const (
	anyTag     = 0  // "*"
	foreignTag = -1 // a tag that no key has
)

func parseTags(lines []string) (t tags) {
	for _, line := range lines {
		for tag := range strings.SplitSeq(line, ",") {
			switch revision := int64(rest.ParseETag(tag)); {
			case strings.TrimSpace(tag) == "*":
				t = append(t, anyTag)
			case revision <= 0:
				t = append(t, foreignTag)
			default:
				t = append(t, revision)
			}
		}
	}
	return t
}

// has reports whether t names a key that exists.
func (t tags) has(modRevision int64) bool {
	return slices.Contains(t, anyTag) || slices.Contains(t, modRevision)
}

func parseCondition(h http.Header, p *params) (condition, error) {
	c := condition{parseTags(h["If-Match"]), parseTags(h["If-None-Match"])}
	switch write := p.op == opPut || p.op == opDelete; {
	case (p.prefix || p.op == opWait) && (c.match != nil || write && c.noneMatch != nil):
		return c, v3http.Invalid("If-Match and If-None-Match are for one key, and cannot be used with prefix=true or wait=true")
	case !write:
	case c.match != nil && c.noneMatch != nil:
		return c, v3http.Invalid("a write takes If-Match or If-None-Match, not both")
	case len(c.match) > 1:
		return c, v3http.Invalid("If-Match of a write takes one ETag, or *")
	case c.noneMatch != nil && (p.op == opDelete || !slices.Equal(c.noneMatch, tags{anyTag})):
		return c, v3http.Invalid("If-None-Match of a write can only be *, and only on a PUT")
	}
	return c, nil
}

// compare returns the condition of a write as that of a transaction, or nil. A key that does not exist
// has the revision 0.
func (c condition) compare(key []byte) *pb.Compare {
	result, revision := pb.Compare_EQUAL, int64(0)
	switch {
	case c.match == nil && c.noneMatch == nil:
		return nil
	case c.match == nil:
	case c.match[0] == anyTag:
		result = pb.Compare_GREATER
	default:
		revision = c.match[0]
	}
	return &pb.Compare{Key: key, Target: pb.Compare_MOD, Result: result, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}
}
