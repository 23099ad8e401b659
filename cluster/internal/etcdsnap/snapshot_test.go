package etcdsnap_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/etcd/api/v3/authpb"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/flat"
)

func TestKeysAndLeases(t *testing.T) {
	d := emptyDatabase()
	d.grant(7, 60)
	d.grant(-1, 600, 45)
	want := []backup.FlatKey{
		{Key: "\x00\xff", CreateRevision: 12, ModRevision: 12, Version: 1, Lease: -1},
		{Key: "again", Value: "new", CreateRevision: 6, ModRevision: 6, Version: 1},
		{Key: "changed", Value: "2", CreateRevision: 2, ModRevision: 5, Version: 2},
		{Key: "compacted", Value: "9", CreateRevision: 2, ModRevision: 11, Version: 9, Lease: 7},
		{Key: "orphan", CreateRevision: 10, ModRevision: 10, Version: 1},
	}
	for i, k := range want[:4] {
		d.put(int64(i), k)
	}
	d.create(2, "changed", "1", 7)
	d.create(3, "again", "old", 0)
	d.remove(4, 0, "again")
	d.create(7, "deleted", "v", 0)
	d.create(8, strings.Repeat("k", flat.MaxKeyBytes+1), "v", 0)
	d.remove(9, 0, "deleted")
	d.remove(9, 1, strings.Repeat("k", flat.MaxKeyBytes+1))
	d.remove(9, 2, "only its tombstone is left")
	d.create(10, "orphan", "", 99)

	c := d.read(t)
	if diff := cmp.Diff(want, c.keys); diff != "" || c.Keys != 5 || c.Detached != 1 || c.Revision != 12 || c.Users != "" {
		t.Errorf("%+v\n%s", c.Snapshot, diff)
	}
	leases := []backup.Lease{{ID: 7, TTL: 60, Left: time.Minute}, {ID: -1, TTL: 600, Left: 45 * time.Second}}
	if diff := cmp.Diff(leases, c.leases); diff != "" {
		t.Error(diff)
	}
}

func TestRevision(t *testing.T) {
	for want, change := range map[int64]func(database){
		1:  func(database) {},
		5:  func(d database) { d.remove(5, 0, "k") },
		6:  func(d database) { d["meta"]["finishedCompactRev"] = []byte(revision(6, 0)) },
		7:  func(d database) { d["meta"]["scheduledCompactRev"] = []byte(revision(7, 0)) },
		99: func(d database) { d["key"][revision(99, 0)] = []byte{} }, // from --bump-revision
	} {
		d := emptyDatabase()
		change(d)
		if c := d.read(t); c.Revision != want || len(c.keys) > 0 {
			t.Errorf("revision %d and %v, want %d", c.Revision, c.keys, want)
		}
	}
}

// A scan maps the file several times, and goes on where it was.
func TestSeveralMappings(t *testing.T) {
	const keys = 700
	d := emptyDatabase()
	for i := range int64(keys) {
		d.create(i+2, fmt.Sprint(i), strings.Repeat("v", 1000), 0)
	}
	if c := d.read(t); len(c.keys) != keys {
		t.Errorf("%d keys", len(c.keys))
	}
}

func TestUsers(t *testing.T) {
	d := emptyDatabase()
	d["auth"]["authEnabled"], d["auth"]["authRevision"] = []byte{1}, number(17)
	d.addUser(&authpb.User{Name: []byte("root"), Password: []byte("$2a$hash"), Roles: []string{"root", "app"}})
	d.addUser(&authpb.User{Name: []byte("cert"), Options: &authpb.UserAddOptions{NoPassword: true}})
	d["authRoles"]["app"] = encode(&authpb.Role{Name: []byte("app"), KeyPermission: []*authpb.Permission{
		{Key: []byte("c"), PermType: authpb.Permission_READWRITE},
		{Key: []byte("a"), RangeEnd: []byte("b"), PermType: authpb.Permission_READ},
		{Key: []byte("b"), PermType: authpb.Permission_WRITE},
	}})
	want := &v3auth.Table{
		Version: 17, Enabled: true,
		Users: map[string]v3auth.User{"root": {Hash: "$2a$hash", Roles: []string{"app", "root"}, Since: 17}, "cert": {NoPassword: true, Since: 17}},
		Roles: map[string]v3auth.Role{"app": {Permissions: []v3auth.Permission{
			{Key: []byte("a"), RangeEnd: []byte("b"), Read: true}, {Key: []byte("b"), Write: true}, {Key: []byte("c"), Read: true, Write: true},
		}}},
	}
	if got := d.read(t).Users; got != want.Encode() {
		t.Errorf(" got %s\nwant %s", got, want.Encode())
	}
}

func TestRejectedContent(t *testing.T) {
	for want, change := range map[string]func(database){
		"has 32769 bytes":          func(d database) { d.create(2, strings.Repeat("k", 32769), "", 0) },
		"not one of etcd 3":        func(d database) { clear(d); d["other"] = nil },
		`lacks the bucket "auth"`:  func(d database) { delete(d, "auth") },
		`is of etcd "3.8.0"`:       func(d database) { d["meta"]["storageVersion"] = []byte("3.8.0") },
		"is not a revision":        func(d database) { d["key"]["k"] = []byte("v") },
		"revision 2 cannot be":     func(d database) { d["key"][revision(2, 0)] = []byte("\xff") },
		"revisions that cannot be": func(d database) { d.put(0, backup.FlatKey{Key: "k", CreateRevision: 3, ModRevision: 2, Version: 1}) },
		"lease 0000000000000005":   func(d database) { d.grant(5, 1<<40) },
		`"authEnabler" of auth`:    func(d database) { d["auth"]["authEnabler"] = []byte{1} },
		"there is no user root":    func(d database) { d["auth"]["authEnabled"] = []byte{1} },
		"is not valid UTF-8":       func(d database) { d.addUser(&authpb.User{Name: []byte("\xff")}) },
	} {
		d := emptyDatabase()
		change(d)
		if _, err := read(t, bytes.NewReader(d.file(t)), t.TempDir()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not say %q", err, want)
		}
	}
}
