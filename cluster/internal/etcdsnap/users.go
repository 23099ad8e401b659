package etcdsnap

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/authpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster/v3auth"
)

// The keys of the auth bucket.
const (
	authEnabled  = "authEnabled"
	authRevision = "authRevision"
)

var errTooManyUsers = fmt.Errorf("the users and roles of the snapshot take more than witan's %d bytes; remove some in etcd, and save a new snapshot",
	v3auth.MaxTableBytes)

// userReader builds a table from the three buckets of auth.
type userReader struct {
	table v3auth.Table
	bytes int // of the records so far
}

// readUsers returns the users and roles as Table.Encode does, or "" if there are none.
func readUsers(ctx context.Context, db database) (string, error) {
	r := userReader{table: v3auth.Table{Version: 1, Users: map[string]v3auth.User{}, Roles: map[string]v3auth.Role{}}}
	if err := db.scan(ctx, authBucket, r.setting); err != nil {
		return "", err
	}
	if err := db.scan(ctx, userBucket, r.user); err != nil {
		return "", err
	}
	if err := db.scan(ctx, roleBucket, r.role); err != nil {
		return "", err
	}
	if err := r.table.Validate(); err != nil {
		return "", fmt.Errorf("witan cannot take the users and roles of the snapshot: %w", err)
	}
	if len(r.table.Users)+len(r.table.Roles) == 0 {
		return "", nil
	}
	return r.table.Encode(), nil
}

// setting reads a record of the auth bucket. It rejects unknown ones, so that damage does not turn auth off.
func (r *userReader) setting(name, value []byte) error {
	switch {
	case string(name) == authEnabled && len(value) == 1 && value[0] <= 1:
		r.table.Enabled = value[0] == 1
	case string(name) == authRevision && len(value) == 8: // the issuers of JSON Web Tokens copy it
		r.table.Version = max(binary.BigEndian.Uint64(value), 1)
	default:
		return damaged("the setting %.100q of auth cannot be read", name)
	}
	return nil
}

func (r *userReader) user(name, value []byte) error {
	if err := r.count(value); err != nil {
		return err
	}
	var u authpb.User
	if !decode(value, &u) || !bytes.Equal(u.Name, name) {
		return damaged("the user %.100q cannot be read", name)
	}
	if u.Options.GetNoPassword() {
		u.Password = nil
	}
	slices.Sort(u.Roles)
	r.table.Users[string(name)] = v3auth.User{
		Hash: string(u.Password), Roles: slices.Compact(u.Roles), NoPassword: u.Options.GetNoPassword(),
		Since: r.table.Version, // etcd rejects every token below its revision, and does not record when a password was set
	}
	return nil
}

func (r *userReader) role(name, value []byte) error {
	if err := r.count(value); err != nil {
		return err
	}
	var stored authpb.Role
	if !decode(value, &stored) || !bytes.Equal(stored.Name, name) {
		return damaged("the role %.100q cannot be read", name)
	}
	var role v3auth.Role
	for _, p := range stored.KeyPermission {
		both := p.PermType == authpb.Permission_READWRITE
		role.Permissions = append(role.Permissions, v3auth.Permission{
			Key: p.Key, RangeEnd: p.RangeEnd,
			Read: both || p.PermType == authpb.Permission_READ, Write: both || p.PermType == authpb.Permission_WRITE,
		})
	}
	slices.SortStableFunc(role.Permissions, func(a, b v3auth.Permission) int { return bytes.Compare(a.Key, b.Key) })
	r.table.Roles[string(name)] = role
	return nil
}

// count returns an error once the records are more than a table holds, so that they need not all be in memory.
func (r *userReader) count(record []byte) error {
	if r.bytes += len(record); r.bytes > v3auth.MaxTableBytes {
		return errTooManyUsers
	}
	return nil
}

// writeUsers fills the three buckets of auth. t may be nil.
func (w *Writer) writeUsers(t *v3auth.Table) error {
	if t == nil {
		return nil
	}
	enabled := []byte{0}
	if t.Enabled {
		enabled[0] = 1
	}
	errs := []error{
		w.put(authBucket, []byte(authEnabled), enabled),
		w.put(authBucket, []byte(authRevision), binary.BigEndian.AppendUint64(nil, max(t.Version, 1))),
	}
	put := func(bucket, name string, m proto.Message) {
		value, err := proto.Marshal(m)
		errs = append(errs, err, w.put(bucket, []byte(name), value))
	}
	for _, name := range slices.Sorted(maps.Keys(t.Users)) {
		u := t.Users[name]
		put(userBucket, name, &authpb.User{
			Name: []byte(name), Password: []byte(u.Hash), Roles: u.Roles, Options: &authpb.UserAddOptions{NoPassword: u.NoPassword},
		})
	}
	for _, name := range slices.Sorted(maps.Keys(t.Roles)) {
		put(roleBucket, name, &authpb.Role{Name: []byte(name), KeyPermission: encodePermissions(t.Roles[name].Permissions)})
	}
	return errors.Join(errs...)
}

// encodePermissions leaves out a permission that allows nothing, for which etcd has no type.
func encodePermissions(all []v3auth.Permission) (stored []*authpb.Permission) {
	for _, p := range all {
		kind := authpb.Permission_READWRITE
		switch {
		case !p.Read && !p.Write:
			continue
		case !p.Write:
			kind = authpb.Permission_READ
		case !p.Read:
			kind = authpb.Permission_WRITE
		}
		stored = append(stored, &authpb.Permission{PermType: kind, Key: p.Key, RangeEnd: p.RangeEnd})
	}
	return stored
}
