package archive

import (
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/util/agefile"
)

// Root is the folder of a target that holds all chains.
const Root = "archive/"

const (
	nameTime        = "20060102T150405.000Z"
	piecesPerFolder = 1000 // one page of a listing in S3
)

// Chain identifies the files that one process has written without a gap.
type Chain struct {
	Member    string
	ClusterID uint64
	Founding  string // in hex; "" if the member does not know it
	Number    uint64 // orders the chains of a member and founding within one target, whatever the clock does
	Nonce     uint64 // random, so that a clone of the member writes other files
}

// parent returns the folder with all chains of the member and founding.
func (c Chain) parent() string {
	return fmt.Sprintf("%s%s-%x_%s/", Root, url.PathEscape(c.Member), c.ClusterID, c.Founding)
}

// Folder returns the chain's folder in the target, with a slash at its end.
func (c Chain) Folder() string { return fmt.Sprintf("%s%06d-%016x/", c.parent(), c.Number, c.Nonce) }

// pieceFolder returns the folder of the piece with a sequence number.
func (c Chain) pieceFolder(seq uint64) string {
	return fmt.Sprintf("%s%07d/", c.Folder(), seq/piecesPerFolder)
}

// piecePrefix returns the beginning of the path of the piece with a sequence number. It ends with that number.
func (c Chain) piecePrefix(seq uint64) string { return fmt.Sprintf("%s%010d", c.pieceFolder(seq), seq) }

// Name is what the path of a base or a piece says. Its times are whole milliseconds in UTC.
type Name struct {
	Chain
	Base bool
	// Seq numbers the pieces of a chain from 1. A base has the number of the first piece to replay on it.
	Seq uint64
	// The records of a piece are after From and not after To, and From is the To of the piece before.
	// In a base both are the earliest moment that can be restored from it, which is the To of piece Seq.
	From, To time.Time
	// Progress is the result of Feed.Sync at To. It orders the files of different members, whatever their clocks say.
	Progress uint64
	// Behind marks a piece whose records may have been committed long before their times. They are
	// replayed like any others, but the piece does not show the cluster's state at any moment.
	Behind    bool
	Encrypted bool
}

// String returns the path of the file in the target.
func (n Name) String() string {
	from, to := n.From.UTC().Format(nameTime), n.To.UTC().Format(nameTime)
	var path string
	switch {
	case n.Base:
		path = fmt.Sprintf("%s%010d-%s-%d.base", n.Folder(), n.Seq, to, n.Progress)
	case n.Behind:
		path = fmt.Sprintf("%s%010d-%s-%s-%d-behind.piece", n.pieceFolder(n.Seq), n.Seq, from, to, n.Progress)
	default:
		path = fmt.Sprintf("%s%010d-%s-%s-%d.piece", n.pieceFolder(n.Seq), n.Seq, from, to, n.Progress)
	}
	if n.Encrypted {
		path += agefile.Suffix
	}
	return path
}

var (
	chainPattern = regexp.MustCompile(`^` + Root + `([^/]*)-([0-9a-f]+)_([0-9a-f]*)/(\d+)-([0-9a-f]+)/`)
	filePattern  = regexp.MustCompile(`^(?:\d+/)?(\d+)-([\dT.]+Z)(?:-([\dT.]+Z))?-(\d+)(?:\.base|(-behind)?\.piece)(\.age)?$`)
)

// parseChain returns the chain with whose folder path begins.
func parseChain(path string) (c Chain, ok bool) {
	m := chainPattern.FindStringSubmatch(path)
	if m == nil {
		return c, false
	}
	// A field that does not parse fails the comparison at the end.
	c.Member, _ = url.PathUnescape(m[1])
	c.ClusterID, _ = strconv.ParseUint(m[2], 16, 64)
	c.Founding = m[3]
	c.Number, _ = strconv.ParseUint(m[4], 10, 64)
	c.Nonce, _ = strconv.ParseUint(m[5], 16, 64)
	return c, c.Folder() == m[0]
}

// ParseName is the inverse of Name.String. ok is false for any other path.
func ParseName(path string) (n Name, ok bool) {
	if n.Chain, ok = parseChain(path); !ok {
		return n, false
	}
	m := filePattern.FindStringSubmatch(path[len(n.Folder()):])
	if m == nil {
		return n, false
	}
	// A field that does not parse fails the comparison at the end.
	n.Base, n.Behind, n.Encrypted = m[3] == "", m[5] != "", m[6] != ""
	n.Progress, _ = strconv.ParseUint(m[4], 10, 64)
	n.Seq, _ = strconv.ParseUint(m[1], 10, 64)
	n.From, _ = time.Parse(nameTime, m[2])
	if n.To = n.From; !n.Base {
		n.To, _ = time.Parse(nameTime, m[3])
	}
	return n, n.String() == path
}
