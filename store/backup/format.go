package backup

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/internal/wire"
)

const (
	formatPlain = formats.BackupPlain
	// formatAuth is the format of a backup with users and roles. It has its own name so that older
	// versions reject the file instead of restoring it without access control.
	formatAuth   = formats.BackupAuth
	maxAuthBytes = 16 << 20 // for each API; a reader treats a larger size as damage
	// formatV3 is that of a backup with keys, leases or users of the v3 API, for the same reason, and
	// that of a snapshot.
	formatV3 = formats.BackupV3

	blockSize        = 512
	blockContentSize = blockSize - 8 - 1 - 4

	blockHeader  = 'H'
	blockAuth    = 'A'
	blockV3Auth  = 'U'
	blockLeases  = 'L'
	blockV3Keys  = 'K'
	blockChunk   = 'C'
	blockTrailer = 'E'

	// A writer ends a chunk when it reaches chunkBytes. A reader treats a chunk above maxChunkBytes
	// as damage; that is far more than the largest value.
	chunkBytes    = 1 << 20
	maxChunkBytes = 256 << 20

	flagDir = 1
	flagTTL = 2
)

// sections are the letters of the blocks that announce chunks, in the order in which they come.
const sections = string(blockLeases) + string(blockV3Keys) + string(blockChunk)

// follows reports whether a chunk of the section next may come after one of current, which is 0 before
// the first chunk.
func follows(next, current byte, hasV3 bool) bool {
	i := strings.IndexByte(sections, next)
	return i >= 0 && i >= strings.IndexByte(sections, current) && (hasV3 || next == blockChunk)
}

// Info describes the origin of a backup.
type Info struct {
	ClusterID uint64
	Index     uint64    // the backup holds no later change
	Groups    int       // key groups of the cluster it was taken from
	Time      time.Time // when it was taken, by the clock of the member
	Version   string    // of the program
	Auth      string    `json:"-"` // users and roles as JSON, with password hashes; "" if there are none

	// Revision is that of the v3 key space, or 0 if the cluster had none.
	Revision int64 `json:",omitempty"`
	// HasFlat says that the backup has keys or leases of that space. Earlier releases reject it then.
	HasFlat bool `json:",omitempty"`
	// FlatAuth is like Auth, for the users and roles of the v3 API. Earlier releases reject a backup with them.
	FlatAuth string `json:"-"`
	// FoundedWithV3 says that the cluster was bootstrapped by a release with the v3 API.
	FoundedWithV3 bool `json:",omitempty"`
	// Unified says that the cluster had the setting of that name on.
	Unified bool `json:",omitempty"`
	// Snapshot says that the file ends as one of `etcdctl snapshot save` must: with padding and a SHA-256.
	Snapshot bool `json:",omitempty"`
	// NoQuorum says that the backup is the copy of a member without a quorum. Index is then the highest of its
	// groups, and the others may be behind. See NoQuorumWarning.
	NoQuorum bool `json:",omitempty"`
}

// NoQuorumWarning is what to tell the user of a backup with Info.NoQuorum.
const NoQuorumWarning = "the member had no quorum and gave its own copy, which may lack acknowledged writes"

// NoQuorumHeader is the header, in HTTP and gRPC, of a response with such a backup. Its value is "true".
const NoQuorumHeader = "X-Witan-No-Quorum"

// FlatUsed reports whether the backup tells anything of the v3 key space: it has data, or a revision
// beyond the first.
func (i Info) FlatUsed() bool { return i.HasFlat || i.Revision > 1 }

// FileName suggests a name for the backup. It differs between any two states of a cluster's keys. A backup
// with NoQuorum never gets the name of one without.
func (i Info) FileName() string {
	name := fmt.Sprintf("witan-%x-%d", i.ClusterID, i.Index)
	if i.Revision > 1 {
		name += fmt.Sprintf("-r%d", i.Revision)
	}
	if i.NoQuorum {
		name += "-stale"
	}
	return name + ".wbk"
}

// format returns the oldest format that has room for all the data.
func (i Info) format() string {
	switch {
	case i.HasFlat || i.FlatAuth != "" || i.Snapshot:
		return formatV3
	case i.Auth != "":
		return formatAuth
	}
	return formatPlain
}

// header is the JSON form of Info.
type header struct {
	Format    string    `json:"format"`
	ClusterID string    `json:"clusterID"`
	Index     uint64    `json:"index"`
	Groups    int       `json:"groups"`
	Time      time.Time `json:"time"`
	Version   string    `json:"version"`
	AuthBytes int       `json:"authBytes,omitempty"`

	// Every format may have these. Earlier releases skip them, and lose no data by that.
	Revision      int64 `json:"revision,omitempty"`
	FoundedWithV3 bool  `json:"foundedWithV3,omitempty"`
	Unified       bool  `json:"unified,omitempty"`
	NoQuorum      bool  `json:"noQuorum,omitempty"`

	// Only formatV3 has these.
	V3AuthBytes int  `json:"flatAuthBytes,omitempty"`
	V3Empty     bool `json:"flatEmpty,omitempty"` // there are neither v3 keys nor leases
	Snapshot    bool `json:"snapshot,omitempty"`
}

// trailer is the content of the last block.
type trailer struct {
	counts
	SHA256 string `json:"sha256"` // of everything before this block
}

// counts are the numbers of records in a backup.
type counts struct {
	Nodes    uint64 `json:"nodes"`
	FlatKeys uint64 `json:"flatKeys,omitempty"`
	Leases   uint64 `json:"leases,omitempty"`
}

func (c counts) String() string {
	return fmt.Sprintf("%d nodes, %d v3 keys, %d leases", c.Nodes, c.FlatKeys, c.Leases)
}

// Node is a file or directory in a backup. Hidden nodes are included; the root is not.
type Node struct {
	Key                         string // canonical path, such as "/a/b"
	Value                       string // files only
	Dir                         bool
	CreatedIndex, ModifiedIndex uint64
	HasTTL                      bool
	Left                        time.Duration // until it expires on the group clock; with HasTTL
	Expiration                  int64         // shown to clients, Unix nanoseconds; with HasTTL
}

// parent returns the key of the directory that holds key. The root is "".
func parent(key string) string { return key[:max(strings.LastIndexByte(key, '/'), 0)] }

// compareKeys defines the order of the nodes in a backup.
func compareKeys(a, b string) int {
	return cmp.Or(cmp.Compare(len(parent(a)), len(parent(b))), cmp.Compare(a, b))
}

// appendTo appends the encoding of the node to b.
func (n *Node) appendTo(b []byte) []byte {
	var flags byte
	if n.Dir {
		flags |= flagDir
	}
	if n.HasTTL {
		flags |= flagTTL
	}
	b = append(b, flags)
	b = wire.AppendText(b, n.Key)
	b = binary.AppendUvarint(b, n.CreatedIndex)
	b = binary.AppendUvarint(b, n.ModifiedIndex-n.CreatedIndex)
	if n.HasTTL {
		b = binary.AppendUvarint(b, uint64(n.Left))
		b = binary.AppendVarint(b, n.Expiration)
	}
	if !n.Dir {
		b = wire.AppendText(b, n.Value)
	}
	return b
}

// readNode is the inverse of appendTo. The node shares in's memory.
func readNode(in *wire.Reader) (Node, error) {
	flags := in.Byte()
	n := Node{Dir: flags&flagDir != 0, HasTTL: flags&flagTTL != 0}
	n.Key = in.Text()
	n.CreatedIndex = in.Uvarint()
	n.ModifiedIndex = n.CreatedIndex + in.Uvarint()
	if n.HasTTL {
		n.Left, n.Expiration = time.Duration(in.Uvarint()), in.Varint()
	}
	if !n.Dir {
		n.Value = in.Text()
	}
	if flags > flagDir|flagTTL || n.Left < 0 || n.ModifiedIndex < n.CreatedIndex ||
		n.Key == "" || !wire.CanonicalPath(n.Key) || len(n.Key) > wire.MaxPathBytes {
		in.Fail()
	}
	return n, in.Err()
}

// Magic is the first bytes of every block, and thus of every backup.
const Magic = "\x57\x2a\x4d\x18"

var errBlockTooLong = errors.New("store: a block of a backup is too long")

// makeBlock returns a block that holds content.
func makeBlock(letter byte, content []byte) ([]byte, error) {
	if len(content) > blockContentSize {
		return nil, errBlockTooLong
	}
	b := make([]byte, blockSize)
	copy(b, Magic)
	binary.LittleEndian.PutUint32(b[4:], blockSize-8)
	b[8] = letter
	copy(b[9:], content)
	binary.LittleEndian.PutUint32(b[blockSize-4:], wire.Checksum(b[:blockSize-4]))
	return b, nil
}

func makeJSONBlock(letter byte, v any) ([]byte, error) {
	content, err := json.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("store: backup: %w", err)
	}
	return makeBlock(letter, content)
}

// chunkHeader is the content of a block 'L', 'K' or 'C'. It describes the frame that follows.
type chunkHeader struct {
	number           uint64
	packed, unpacked uint32
	sum              uint32
}

func (c *chunkHeader) encode() []byte {
	b := binary.LittleEndian.AppendUint64(nil, c.number)
	b = binary.LittleEndian.AppendUint32(b, c.packed)
	b = binary.LittleEndian.AppendUint32(b, c.unpacked)
	return binary.LittleEndian.AppendUint32(b, c.sum)
}

func decodeChunkHeader(b []byte) chunkHeader {
	return chunkHeader{
		number: binary.LittleEndian.Uint64(b),
		packed: binary.LittleEndian.Uint32(b[8:]), unpacked: binary.LittleEndian.Uint32(b[12:]),
		sum: binary.LittleEndian.Uint32(b[16:]),
	}
}
