package render

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/internal/durable"
)

// srcPlaceholder stands for the rendered file in a command. The command is not
// a template, because it may contain one for another program.
var srcPlaceholder = regexp.MustCompile(`{{\s*\.src\s*}}`)

// installer puts rendered files in place.
type installer struct {
	timeout time.Duration // of a check or a reload
	output  io.Writer     // of a check or a reload

	mu sync.Mutex // one at a time: several files may belong to one service
}

// install checks, replaces and reloads the file if it differs, and reports whether it did anything.
func (in *installer) install(ctx context.Context, r resource, content []byte) (changed bool, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if target, err := filepath.EvalSymlinks(r.Dest); err == nil {
		r.Dest = target
	}
	existing, err := os.Stat(r.Dest)
	if err == nil && !existing.Mode().IsRegular() {
		return false, errors.New("not a regular file; --dry-run prints to standard output")
	}
	want, err := r.permissions(existing)
	if err != nil {
		return false, err
	}
	old, err := os.ReadFile(r.Dest)
	if changed = err != nil || !bytes.Equal(old, content) || permissionsOf(existing) != want; changed {
		if err := in.replace(ctx, r, content, want); err != nil {
			return false, err
		}
	}
	if r.Reload == "" || !fileExists(reloadMarker(r.Dest)) {
		return changed, nil
	}
	if err := in.run(ctx, r.Reload, r.Dest); err != nil {
		return changed, fmt.Errorf("written, but the reload failed: %w", err)
	}
	return true, os.Remove(reloadMarker(r.Dest))
}

// reloadMarker names a file that exists from before dest is replaced until the
// reload has succeeded. So a reload is not lost when it fails or witanctl dies.
func reloadMarker(dest string) string {
	return filepath.Join(filepath.Dir(dest), "."+filepath.Base(dest)+".reload")
}

// replace writes a hidden file beside the destination, checks it and renames it.
func (in *installer) replace(ctx context.Context, r resource, content []byte, p permissions) error {
	f, err := durable.CreateIn(filepath.Dir(r.Dest))
	if err != nil {
		return err
	}
	defer f.Discard()
	_, err = f.Write(content)
	if err := cmp.Or(err, f.Chown(p.uid, p.gid), f.Chmod(p.mode), f.Close()); err != nil {
		return err
	}
	if r.Check != "" {
		if err := in.run(ctx, r.Check, f.Name()); err != nil {
			return fmt.Errorf("left unchanged, because the check failed: %w", err)
		}
	}
	if r.Reload != "" {
		if err := createMarker(reloadMarker(r.Dest)); err != nil {
			return err
		}
	}
	return f.Commit(r.Dest)
}

// createMarker does not follow a link that somebody has put at the predictable name.
func createMarker(name string) error {
	f, err := os.OpenFile(name, os.O_CREATE|syscall.O_NOFOLLOW, 0o600) //nolint:gosec // beside the user's file
	if err != nil {
		return err
	}
	return f.Close()
}

func (in *installer) run(ctx context.Context, command, file string) error {
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	return child.Shell(ctx, srcPlaceholder.ReplaceAllLiteralString(command, file), in.timeout, in.output)
}
