package treefile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

const (
	gitName = ".git"
	// volumePrefix begins the names of the dated folders in which Kubernetes keeps a mounted ConfigMap or Secret.
	// The files have links outside those folders.
	volumePrefix = ".."
)

// folderReader collects the files below one folder.
type folderReader struct {
	loader
	top  string   // the folder, without links
	open []string // the folders that are being read
}

// ReadFolder returns a key for each file below a folder, with the file's bytes as its value. It skips .git, names that
// begin with "..", and whatever is neither a file nor a folder. It follows links, but only within the folder, since a
// commit must not be able to publish the files of the machine that deploys it.
func ReadFolder(name string, layout Layout) (*File, error) {
	top, err := filepath.Abs(name)
	if err == nil {
		top, err = filepath.EvalSymlinks(top)
	}
	if err != nil {
		return nil, err
	}
	r := &folderReader{top: top}
	r.Layout = layout
	if err := r.readDir(top, ""); err != nil {
		return nil, err
	}
	if len(r.nodes.refs) == 0 {
		return nil, errors.New("the folder has no files; to delete all keys of a directory, use rm or del")
	}
	return r.file(Plain)
}

func (r *folderReader) readDir(dir, key string) error {
	if slices.Contains(r.open, dir) {
		return fmt.Errorf("the link %s leads to a folder that contains it", key[1:])
	}
	r.open = append(r.open, dir)
	defer func() { r.open = r.open[:len(r.open)-1] }()
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Name() == gitName || strings.HasPrefix(entry.Name(), volumePrefix) {
			continue
		}
		if err := r.readEntry(filepath.Join(dir, entry.Name()), key+"/"+entry.Name(), entry.Type()); err != nil {
			return err
		}
	}
	return nil
}

func (r *folderReader) readEntry(path, key string, kind fs.FileMode) error {
	switch {
	case kind&fs.ModeSymlink != 0:
		target, info, err := r.follow(path)
		if err != nil {
			return fmt.Errorf("the link %s: %w", key[1:], err)
		}
		return r.readEntry(target, key, info.Mode().Type())
	case kind.IsDir():
		return r.readDir(path, key)
	case !kind.IsRegular():
		return nil
	}
	data, err := cli.ReadFile(path, maxValueBytes)
	if _, tooLarge := errors.AsType[cli.TooLargeError](err); tooLarge {
		return fmt.Errorf("%s is larger than %d MiB, which no member accepts as a value; move it out of the folder", key[1:], maxValueBytes>>20)
	}
	if err != nil {
		return err
	}
	if r.Layout == V2 && strings.Contains(key, "/_") {
		r.note(key[1:], "v2 hides names that begin with _, so programs must ask for hidden keys")
	}
	return r.nodes.add(record{Node: Node{Key: key, Value: string(data)}})
}

// follow returns where a link finally leads, if that is a part of the folder.
func (r *folderReader) follow(link string) (target string, _ fs.FileInfo, _ error) {
	target, err := filepath.EvalSymlinks(link)
	if err != nil {
		return "", nil, err
	}
	relative, err := filepath.Rel(r.top, target)
	if err != nil || !filepath.IsLocal(relative) || slices.Contains(strings.Split(filepath.ToSlash(relative), "/"), gitName) {
		return "", nil, errors.New("it leads outside the folder or into .git; replace it with a copy of the file")
	}
	info, err := os.Stat(target)
	return target, info, err
}
