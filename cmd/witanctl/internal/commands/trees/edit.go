package trees

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

func editCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "edit KEY",
		Short: "Change a value in your editor",
		Long: `Open a key's value in $VISUAL, $EDITOR or vi. Your edit is saved only if nobody
has changed the key in the meantime. Otherwise, your text is kept in a local file.

If the key does not exist, it is created. An existing key keeps its TTL or lease.
If the editor adds a final newline or a byte order mark that the value did not
have, witanctl removes it.`,
		Example:           "  witanctl edit /app/config.json\n  EDITOR='code --wait' witanctl edit /app/config.json",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			key := s.Layout().Key(args[0])
			change := undo.Step{New: &treefile.Node{Key: key}}
			switch old, err := s.Get(ctx, key); {
			case err != nil:
				return err
			case old == nil:
				otherapi.Found(ctx, false)
			case old.Dir:
				return fmt.Errorf("%s is a directory; edit the output of 'witanctl dump' and load it", key)
			case !isText(old.Value) && app.V3():
				return fmt.Errorf("%s is binary; use 'witanctl v3 get' and 'witanctl put'", key)
			case !isText(old.Value):
				return fmt.Errorf("%s is binary; use 'witanctl get --raw' and 'witanctl set'", key)
			default:
				change.Old, change.New = old, new(*old)
			}
			// Ctrl-C in the editor also reaches this process, and must not prevent saving.
			return edit(context.WithoutCancel(ctx), app, s, change)
		}),
	}
}

// extension matches the end of a key by which editors choose a syntax.
var extension = regexp.MustCompile(`\.\w{1,15}$`)

// edit lets the user change the new value, and makes the change.
func edit(ctx context.Context, app *cli.App, s kvclient.Client, change undo.Step) error {
	file, err := os.CreateTemp("", "witanctl-*"+extension.FindString(change.Key()))
	if err != nil {
		return err
	}
	before := change.New.Value
	if change.New.Value, err = runEditor(app, file, before); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	if change.New.Value == before {
		app.Warnf("Nothing to change.")
		return os.Remove(file.Name())
	}
	if err := kvclient.ApplyAtomically(ctx, s, slices.Values([]undo.Step{change})); err != nil {
		return fmt.Errorf("%w; your text is in %s", err, file.Name())
	}
	app.Warnf("Saved %s.", change.Key())
	return os.Remove(file.Name())
}

// runEditor writes value to file, closes it, and returns the edited value.
func runEditor(app *cli.App, file *os.File, value string) (string, error) {
	_, err := file.WriteString(value)
	if err := errors.Join(err, file.Close()); err != nil {
		return "", err
	}
	editor := cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), defaultEditor)
	cmd := editorCommand(editor, file.Name())
	cmd.Stdin, cmd.Stdout, cmd.Stderr = app.Stdin, app.Stdout, app.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("nothing was saved: the editor %q failed: %w", editor, err)
	}
	edited, err := os.ReadFile(file.Name())
	if err == nil && !strings.HasPrefix(value, "\ufeff") {
		edited, err = cli.DecodeText(edited)
	}
	if text, added := strings.CutSuffix(string(edited), "\n"); added && !strings.HasSuffix(value, "\n") {
		return strings.TrimSuffix(text, "\r"), err
	}
	return string(edited), err
}
