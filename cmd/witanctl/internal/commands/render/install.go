package render

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/durable"
)

// installer puts the rendered files of one destination in place.
type installer struct {
	app     *cli.App
	timeout time.Duration // of a check, a reload, or a write to a stream

	streamed    []byte // the last content that was written to a stream, or nil
	needsReload bool
	marker      string // the reloadMarker, if it exists
	warned      bool   // of an owner that cannot be set
}

// install checks and replaces the file if it differs, and reports whether it did. It leaves the reload to the caller.
func (in *installer) install(ctx context.Context, r resource, content []byte) (changed bool, _ error) {
	d, err := findDestination(r.Dest)
	if err != nil {
		return false, err
	}
	write := in.writeFile
	if d.stream {
		write = in.writeToStream
	}
	if changed, err = write(ctx, r, d, content); err != nil {
		return false, err
	}
	in.marker = ""
	if !d.stream && fileExists(reloadMarker(d.path)) {
		in.marker = reloadMarker(d.path)
	}
	in.needsReload = r.Reload != "" && (in.needsReload || changed || in.marker != "")
	return changed, nil
}

// reloaded records that the reload has succeeded.
func (in *installer) reloaded() error {
	in.needsReload = false
	if in.marker == "" {
		return nil
	}
	return os.Remove(in.marker)
}

// reloadMarker names a file that exists from before dest is replaced until the
// reload has succeeded. So a reload is not lost when it fails or witanctl dies.
func reloadMarker(dest string) string {
	return filepath.Join(filepath.Dir(dest), "."+filepath.Base(dest)+".reload")
}

// createMarker does not follow a link that somebody has put at the predictable name.
func createMarker(name string) error {
	f, err := os.OpenFile(name, os.O_CREATE|noFollow, 0o600) //nolint:gosec // beside the user's file
	if err != nil {
		return err
	}
	return f.Close()
}

// update is a new content and new permissions for a plain file.
type update struct {
	resource
	path        string
	content     []byte
	sameContent bool
	have, want  permissions
}

// writeFile replaces a file that differs. One that cannot be replaced is overwritten.
func (in *installer) writeFile(ctx context.Context, r resource, d destination, content []byte) (changed bool, err error) {
	u := update{resource: r, path: d.path, content: content, have: permissionsOf(d.existing)}
	if u.want, err = r.permissions(d.existing); err != nil {
		return false, err
	}
	old, err := os.ReadFile(d.path)
	if u.sameContent = err == nil && bytes.Equal(old, content); u.sameContent && u.have == u.want {
		return false, nil
	}
	f, err := stage(filepath.Dir(d.path), content)
	if isDenied(err) && isWritable(d.path) {
		if err := in.checkElsewhere(ctx, r, content); err != nil {
			return false, err
		}
		return u.overwrite()
	}
	if err != nil {
		return false, err
	}
	defer f.Discard()
	return in.replace(ctx, u, f)
}

// replace checks the staged file and renames it.
func (in *installer) replace(ctx context.Context, u update, f *durable.File) (changed bool, _ error) {
	// An owner that is only the old file's is kept if possible. confd ignores even a configured one.
	ownerErr := u.want.chown(f.File)
	if ownerErr != nil && (!isDenied(ownerErr) || !u.confd && (u.want.uid != u.have.uid || u.want.gid != u.have.gid)) {
		return false, fmt.Errorf("cannot set its owner and group: %w", errors.Unwrap(ownerErr))
	}
	if ownerErr != nil && u.sameContent && u.have.mode == u.want.mode {
		return false, nil
	}
	if err := cmp.Or(f.Chmod(u.want.mode), copyACL(u.path, f.Name()), f.Close()); err != nil {
		return false, err
	}
	if err := in.check(ctx, u.resource, f.Name()); err != nil {
		return false, err
	}
	if u.Reload != "" {
		if err := createMarker(reloadMarker(u.path)); err != nil {
			return false, err
		}
	}
	// Another owner could lock out the readers of a file that is not public.
	if ownerErr != nil && u.want.mode&0o004 == 0 && u.have.mode == u.want.mode && isWritable(u.path) {
		return u.overwrite()
	}
	err := f.Commit(u.path)
	if (errors.Is(err, syscall.EBUSY) || isDenied(err)) && fileExists(u.path) {
		return u.overwrite() // a mount point, or another user's file in a sticky directory
	}
	if err == nil && ownerErr != nil {
		in.warnOfOwner(u.resource)
	}
	return err == nil, err
}

// overwrite changes the file in place, so a reader may see a part of the change.
func (u update) overwrite() (changed bool, _ error) {
	err := u.have.change(u.path, u.want)
	if err != nil && (!u.confd || !isDenied(err)) {
		return false, err
	}
	if u.sameContent {
		return err == nil, nil
	}
	return true, overwrite(u.path, u.content)
}

func (in *installer) warnOfOwner(r resource) {
	if !in.warned {
		in.warned = true
		in.app.Warnf("%s: it now belongs to this user, who may not give it another owner or group", r.Dest)
	}
}

// stage writes content to a hidden, private file in dir.
func stage(dir string, content []byte) (*durable.File, error) {
	f, err := durable.CreateIn(dir)
	if err != nil {
		return nil, err
	}
	if _, err := f.Write(content); err != nil {
		f.Discard()
		return nil, err
	}
	return f, nil
}

func (in *installer) check(ctx context.Context, r resource, staged string) error {
	if err := in.run(ctx, r.Check, staged); err != nil {
		return fmt.Errorf("left unchanged, because the check failed: %w", err)
	}
	return nil
}

// checkElsewhere checks content for a destination beside which no file can be created.
func (in *installer) checkElsewhere(ctx context.Context, r resource, content []byte) error {
	if r.Check == "" {
		return nil
	}
	f, err := stage(os.TempDir(), content)
	if err != nil {
		return err
	}
	defer f.Discard()
	return in.check(ctx, r, f.Name())
}

// writeToStream writes content unless it is what this run has written there last.
func (in *installer) writeToStream(ctx context.Context, r resource, d destination, content []byte) (changed bool, _ error) {
	if in.streamed != nil && bytes.Equal(in.streamed, content) {
		return false, nil
	}
	if err := in.checkElsewhere(ctx, r, content); err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, in.timeout, fmt.Errorf("nobody has read it within %s", in.timeout))
	defer cancel()
	if err := writeStream(ctx, in.app, d.path, content); err != nil {
		return false, err
	}
	in.streamed = append([]byte{}, content...)
	return true, nil
}
