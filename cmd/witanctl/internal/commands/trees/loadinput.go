package trees

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// parsingFlags are the flags of load that make no sense for a folder.
var parsingFlags = []string{"overlay", "syntax", "encoding", "expand", "document", "list-digits"}

// read returns the keys of the folder, or of the file with its overlays.
func (l *loader) read(ctx context.Context) (*treefile.File, error) {
	if info, err := os.Stat(l.Name); l.Name != "-" && err == nil && info.IsDir() {
		return l.readFolder()
	}
	if len(l.overlays) > 0 {
		return l.readLayers(ctx)
	}
	return readFile(ctx, l.app, "load", l.Name, func(in io.Reader) (*treefile.File, error) { return treefile.Parse(in, l.Options) })
}

func (l *loader) readFolder() (*treefile.File, error) {
	if i := slices.IndexFunc(parsingFlags, l.flags.Changed); i >= 0 {
		return nil, cli.Usagef("%s is a folder, whose files are stored as they are; remove --%s", l.Name, parsingFlags[i])
	}
	file, err := treefile.ReadFolder(l.Name, l.Layout)
	if err != nil {
		return nil, fmt.Errorf("cannot load %s: %w", l.Name, err)
	}
	return file, nil
}

func (l *loader) readLayers(ctx context.Context) (*treefile.File, error) {
	names := slices.Concat([]string{l.Name}, l.overlays)
	var layers []*treefile.Layer
	for i, name := range names {
		o, isOverlay := l.Options, i > 0
		if isOverlay {
			o.Name, o.Syntax, o.Document = name, "", 0
		}
		layer, err := readFile(ctx, l.app, "load", name, func(in io.Reader) (*treefile.Layer, error) { return treefile.ParseLayer(in, o, isOverlay) })
		if err != nil {
			return nil, err
		}
		if layer.IsEmpty() && !isRegularFile(name) { // a shell does not notice when the command in <(…) fails
			return nil, fmt.Errorf("cannot load %s: the pipe is empty, as when its command has failed; for an overlay without settings, send {}", name)
		}
		if layer.IsBlank {
			return nil, fmt.Errorf("cannot load %s: the file is empty, as when the command that writes it has failed; "+
				"for an overlay without settings, write {} or a comment", name)
		}
		for _, warning := range layer.Warnings {
			l.app.Warnf("Warning: %s: %s.", name, warning)
		}
		layers = append(layers, layer)
	}
	file, err := treefile.Merge(layers, l.Layout)
	if err != nil {
		return nil, fmt.Errorf("cannot load %w", err)
	}
	return file, nil
}

func isRegularFile(name string) bool {
	info, err := os.Stat(name)
	return name != "-" && err == nil && info.Mode().IsRegular()
}
