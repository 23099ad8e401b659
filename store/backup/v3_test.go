package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"
)

// content is all that a backup holds.
type content struct {
	info   Info
	leases []Lease
	keys   []FlatKey
	nodes  []Node
}

// v3Sample is the content of the golden file format3.wbk.
func v3Sample() content {
	return content{
		info:   Info{ClusterID: 7, Index: 9, Groups: 1, Time: time.Unix(1e9, 0).UTC(), Auth: "{}", Revision: 40, HasFlat: true, FoundedWithV3: true},
		leases: []Lease{{ID: math.MaxInt64, TTL: 9e9, Left: 9e18}, {ID: math.MinInt64, TTL: 2}},
		keys: []FlatKey{
			{Key: "\x00", CreateRevision: 2, ModRevision: 2, Version: 1},
			{Key: "/a//..", Value: "\xff\x00", CreateRevision: 3, ModRevision: 40, Version: 17, Lease: math.MinInt64},
		},
		nodes: []Node{{Key: "/a", Value: "v", CreatedIndex: 4, ModifiedIndex: 9}},
	}
}

func (c *content) write(t *testing.T) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := NewWriter(&file, c.info)
	if err != nil {
		t.Fatal(err)
	}
	for i := range c.leases {
		err = errors.Join(err, w.AddLease(&c.leases[i]))
	}
	for i := range c.keys {
		err = errors.Join(err, w.AddFlatKey(&c.keys[i]))
	}
	for i := range c.nodes {
		err = errors.Join(err, w.Add(&c.nodes[i]))
	}
	if err := errors.Join(err, w.Finish()); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func readContent(file []byte) (c content, err error) {
	r, err := NewReader(bytes.NewReader(file))
	if err != nil {
		return c, err
	}
	defer r.Close()
	c.info = r.Info()
	err = r.ReadFlat(
		func(l *Lease) error { c.leases = append(c.leases, *l); return nil },
		func(k *FlatKey) error { c.keys = append(c.keys, *k); return nil })
	for err == nil {
		var n Node
		if n, err = r.Next(); err == nil {
			c.nodes = append(c.nodes, n)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return c, err
}

func TestV3RoundTrip(t *testing.T) {
	for name, change := range map[string]func(*content){
		"all":         func(*content) {},
		"no nodes":    func(c *content) { c.nodes = nil },
		"only leases": func(c *content) { c.keys, c.nodes = nil, nil },
		"no leases":   func(c *content) { c.leases, c.keys = nil, c.keys[:1] },
		"several chunks": func(c *content) {
			for i := range 3 {
				c.keys = append(c.keys, FlatKey{Key: fmt.Sprint("big", i), Value: strings.Repeat("x", chunkBytes), CreateRevision: 5, ModRevision: 5, Version: 1})
			}
		},
	} {
		want := v3Sample()
		change(&want)
		if got, err := readContent(want.write(t)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: read %.40v, %v", name, got, err)
		}
	}
}

func TestV3GoldenFile(t *testing.T) {
	file, err := os.ReadFile("../testdata/format3.wbk")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := readContent(file); err != nil || !reflect.DeepEqual(got, v3Sample()) {
		t.Errorf("read %+v, %v", got, err)
	}
	for i := 0; i < len(file); i += 7 {
		bad := bytes.Clone(file)
		bad[i] ^= 1 << (i % 8)
		if _, err := readContent(bad); !errors.Is(err, ErrDamaged) {
			t.Fatalf("byte %d altered: %v", i, err)
		}
		if _, err := readContent(file[:i]); !errors.Is(err, ErrTruncated) {
			t.Fatalf("cut off after %d: %v", i, err)
		}
	}
}

// Neither an earlier release nor a program that knows only Next may pass over the v3 key space.
func TestV3DataIsNeverSkipped(t *testing.T) {
	c := v3Sample()
	file := c.write(t)
	if _, nodes, _, err := readBackup(file); !errors.Is(err, ErrFlatUnread) || len(nodes) > 0 {
		t.Errorf("Next alone reads %v, %v", nodes, err)
	}
	if !bytes.Contains(file[:blockSize], []byte(`"witan-backup/3"`)) {
		t.Errorf("the header is %q", file[:blockSize])
	}

	c.info.HasFlat, c.leases, c.keys = false, nil, nil
	file = c.write(t)
	if info, nodes, _, err := readBackup(file); err != nil || info != c.info || len(nodes) != 1 || !bytes.Contains(file[:blockSize], []byte(`"witan-backup/2"`)) {
		t.Errorf("without such data: %+v, %v, %v", info, nodes, err)
	}
	w, err := NewWriter(io.Discard, c.info)
	if err != nil || w.AddLease(&Lease{ID: 1, TTL: 1}) == nil {
		t.Errorf("a lease goes into the old format: %v", err)
	}
}

func TestForgedV3DataIsRejected(t *testing.T) {
	for want, change := range map[string]func(*content){
		"is there twice":                 func(c *content) { c.leases[0].ID = c.leases[1].ID },
		"lease 1 cannot be read":         func(c *content) { c.leases[0].TTL = 0 },
		"lease 2 cannot be read":         func(c *content) { c.leases[1].Left = -1 },
		"v3 key 1 cannot be read":        func(c *content) { c.keys[0].Key = "" },
		"v3 key 2 cannot be read":        func(c *content) { c.keys[1].CreateRevision = 41 },
		`"\x00" is out of order`:         func(c *content) { c.keys[1].Key = c.keys[0].Key },
		"after the backup's revision 39": func(c *content) { c.info.Revision = 39 },
		"has the unknown lease 5":        func(c *content) { c.keys[0].Lease = 5 },
		"its header is invalid":          func(c *content) { c.info.Revision = 0 },
	} {
		c := v3Sample()
		change(&c)
		if _, err := readContent(c.write(t)); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
