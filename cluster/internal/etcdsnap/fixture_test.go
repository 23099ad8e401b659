package etcdsnap_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/store/backup"
)

// These tests write databases as etcd does. The end-to-end tests of cmd/witan take them from a real one.

const pageSize = 1024

// database has the records of each bucket.
type database map[string]map[string][]byte

func emptyDatabase() database {
	return database{"key": {}, "meta": {}, "lease": {}, "auth": {}, "authUsers": {}, "authRoles": {}}
}

func encode(m proto.Message) []byte {
	b, _ := proto.Marshal(m) // the samples are valid
	return b
}

func number(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func revision(main, sub int64) string { return string(number(main)) + "_" + string(number(sub)) }

func (d database) put(sub int64, k backup.FlatKey) {
	d["key"][revision(k.ModRevision, sub)] = encode(&mvccpb.KeyValue{
		Key: []byte(k.Key), Value: []byte(k.Value), CreateRevision: k.CreateRevision, ModRevision: k.ModRevision, Version: k.Version, Lease: k.Lease,
	})
}

// create puts a new key.
func (d database) create(at int64, key, value string, lease int64) {
	d.put(0, backup.FlatKey{Key: key, Value: value, CreateRevision: at, ModRevision: at, Version: 1, Lease: lease})
}

func (d database) remove(at, sub int64, key string) {
	d["key"][revision(at, sub)+"t"] = encode(&mvccpb.KeyValue{Key: []byte(key)})
}

// grant adds a lease. The fields are its id, its TTL and the seconds that are left.
func (d database) grant(fields ...int64) {
	var b []byte
	for i, v := range fields {
		b = protowire.AppendVarint(protowire.AppendTag(b, protowire.Number(i+1), protowire.VarintType), uint64(v))
	}
	d["lease"][string(number(fields[0]))] = b
}

func (d database) addUser(u *authpb.User) { d["authUsers"][string(u.Name)] = encode(u) }

// filledDatabase has a tree of three levels, a value of several pages, a lease, and auth.
func filledDatabase() database {
	d := emptyDatabase()
	for i := range int64(250) {
		d.create(i+2, fmt.Sprint("key", i), strings.Repeat("v", 60), i%2)
	}
	d.create(300, "large", strings.Repeat("v", 3*pageSize), 0)
	d.grant(1, 1000)
	d["auth"]["authEnabled"] = []byte{1}
	d.addUser(&authpb.User{Name: []byte("root"), Password: []byte("hash"), Roles: []string{"root"}})
	return d
}

// file returns the database's pages.
func (d database) file(t testing.TB) []byte {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bbolt.Options{NoSync: true, NoGrowSync: true, PageSize: pageSize})
	must(t, err)
	defer func() { must(t, db.Close()) }()
	must(t, db.Update(func(tx *bbolt.Tx) error {
		for name, records := range d {
			b, err := tx.CreateBucket([]byte(name))
			must(t, err)
			for key, value := range records {
				must(t, b.Put([]byte(key), value))
			}
		}
		return nil
	}))
	var file bytes.Buffer
	must(t, db.View(func(tx *bbolt.Tx) error { _, err := tx.WriteTo(&file); return err }))
	return file.Bytes()
}

func withChecksum(file []byte) []byte {
	sum := sha256.Sum256(file)
	return slices.Concat(file, sum[:])
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// onDisk returns an open file with the given content.
func onDisk(t *testing.T, content []byte) *os.File {
	t.Helper()
	path := filepath.Join(t.TempDir(), "snapshot.db")
	must(t, os.WriteFile(path, content, 0o600))
	f, err := os.Open(path)
	must(t, err)
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// content is all that a Snapshot gives.
type content struct {
	*etcdsnap.Snapshot
	leases []backup.Lease
	keys   []backup.FlatKey
}

func read(t testing.TB, r io.Reader, tempDir string) (c content, err error) {
	if c.Snapshot, err = etcdsnap.Open(t.Context(), r, tempDir); err != nil {
		return c, err
	}
	defer c.Close()
	err = c.Read(t.Context(),
		func(l *backup.Lease) error { c.leases = append(c.leases, *l); return nil },
		func(k *backup.FlatKey) error { c.keys = append(c.keys, *k); return nil })
	return c, err
}

func (d database) read(t *testing.T) content {
	t.Helper()
	c, err := read(t, bytes.NewReader(d.file(t)), t.TempDir())
	must(t, err)
	return c
}
