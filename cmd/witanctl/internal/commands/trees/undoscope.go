package trees

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

// checkScope says which parts of the change the plan does not cover. Only the server knows that if the user may not
// read all keys. An undo without a directory must cover everything, because half of a move deletes the only copy.
func (u *undoer) checkScope(ctx context.Context, change *undo.Change, p *undo.Plan) error {
	u.app.WarnUnknown(change.Busy, "left alone")
	switch {
	case len(p.Moved) > 0:
		return u.refuseMove(p.Moved, change.Outside.Whole.String())
	case !change.Unverified:
		u.warnOfOutside(change.Outside)
	case u.isWhole():
		return u.verifyWhole(ctx, p)
	default:
		return u.checkUnseen(ctx, change.Outside, p)
	}
	return nil
}

func (u *undoer) warnOfOutside(outside undo.Outside) {
	if outside.Whole == nil {
		return
	}
	names := listKeys(outside.Keys)
	if more := outside.Count - len(outside.Keys); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	u.app.Warnf("Warning: this is only a part of the change, which also has keys outside %s: %s", cli.Printable(u.Root), names)
	u.app.Warnf("To revert the whole change, run: %s", u.wholeCommand(outside.Whole.String()))
}

func (u *undoer) wholeCommand(selection string) string {
	command := u.app.OtherCommandLine("undo", selection)
	if u.dryRun {
		command += " --dry-run"
	}
	return command
}

func (u *undoer) refuseMove(keys []string, whole string) error {
	err := cli.Failf(cli.ExitServer, "nothing was changed, because the change has moved values here from outside %s, and this undo would delete the only copy: %s",
		cli.Printable(u.Root), listKeys(keys))
	return cli.WithHint(err, "to delete them anyway, add --delete-added. To move them back, a user who may write both places can run: "+u.wholeCommand(whole))
}

// checkUnseen is warnOfOutside for a user who may have seen only some of the keys outside the directory.
func (u *undoer) checkUnseen(ctx context.Context, seen undo.Outside, p *undo.Plan) error {
	part, err := u.askServer(ctx, u.Root, u.Selection.String())
	if kvclient.IsTemporary(err) { // the next run may learn of a move
		return err
	}
	if err != nil {
		u.warnOfOutside(seen)
		u.app.Warnf("Note: you may not read all keys, so witanctl cannot tell whether the change has more than these.")
		return nil
	}
	for _, notice := range part.Notices {
		if notice.Code == "moved" && !u.DeleteAdded {
			return u.refuseMove(notice.Keys, part.WholeIndex)
		}
	}
	if err := u.checkKept(p, part); err != nil || part.WholeIndex == "" {
		return err
	}
	if _, err := u.askServer(ctx, u.Layout.All(), part.WholeIndex); !isForbidden(err) && seen.Whole != nil {
		u.warnOfOutside(seen)
		return nil
	}
	u.app.Warnf("Warning: this is only a part of the change, which also has keys that you may not read. "+
		"Ask a user who may read and write all of its keys to undo %s.", part.WholeIndex)
	return nil
}

// checkKept fails if p deletes keys that the server would keep, because it knows of a loss that the user cannot see.
func (u *undoer) checkKept(p *undo.Plan, server *client.UndoResult) error {
	if len(server.Kept) == 0 || len(p.Kept) > 0 || u.DeleteAdded {
		return nil
	}
	return cli.WithHint(cli.Failf(cli.ExitServer, "nothing was changed, because some old values of the change are unknown, and these keys may be the only copy: %s",
		listKeys(server.Kept)), "to delete them anyway, add --delete-added")
}

// verifyWhole fails unless the server confirms that p has every key of the change.
func (u *undoer) verifyWhole(ctx context.Context, p *undo.Plan) error {
	const cure = "ask a user who may read and write all keys to undo it"
	whole, err := u.askServer(ctx, u.Root, u.Selection.String())
	if isForbidden(err) {
		return cli.WithHint(cli.Failf(cli.ExitServer, "nothing was changed, because the change has keys that you may not read"), cure)
	}
	if err == nil && covers(p, whole) {
		return u.checkKept(p, whole)
	}
	reason := "it has keys that witanctl cannot list with your roles"
	if errors.Is(err, client.ErrNeedsWitan) {
		reason = "you may not read all keys, and only witan can tell whether it has any that are hidden from you"
	} else if err != nil {
		reason = "the server cannot tell whether it has keys that are hidden from you: " + cli.Message(err)
	}
	return cli.WithHint(cli.Failf(cli.ExitServer, "the change was not reverted, because %s", reason),
		fmt.Sprintf("%s. Or, if you know that all of it is in one directory, run: %s undo DIR %s", cure, u.app.Program(), u.Selection))
}

// covers reports whether p has every value of the server's plan. A role such as /app* allows reading /apple, where
// witanctl does not search.
func covers(p *undo.Plan, server *client.UndoResult) bool {
	asInJSON := func(key string) string { return string([]rune(key)) } // replaces each byte that is not UTF-8
	planned := map[string]bool{}
	for _, key := range slices.Concat(p.Conflicts, p.Unknown, p.Kept) {
		planned[asInJSON(key)] = true
	}
	for _, step := range p.Steps {
		planned[asInJSON(step.Key())] = true
	}
	needed := slices.Concat(server.Skipped, server.Unknown, server.Kept)
	for _, c := range server.Changes {
		if c.Old != nil && !c.Old.Dir || c.New != nil && !c.New.Dir {
			needed = append(needed, c.Key)
		}
	}
	return !slices.ContainsFunc(needed, func(key string) bool { return !planned[key] })
}

// askServer returns the server's plan for an undo, without values. It changes nothing.
func (u *undoer) askServer(ctx context.Context, root, selection string) (*client.UndoResult, error) {
	c, err := u.app.BulkClient(ctx)
	if err != nil {
		return nil, err
	}
	query := url.Values{"index": {selection}, "dryRun": {"true"}, "skipChanged": {"true"}, "keysOnly": {"true"}}
	target := url.URL{Path: "/v3/undo"}
	if u.Layout == undo.V2 {
		target.Path = "/v2/undo" + root
		query.Set("withoutTTL", fmt.Sprint(u.WithoutTTL))
	} else if root != "" {
		query.Set("key", root)
	}
	target.RawQuery = query.Encode()
	result := &client.UndoResult{}
	return result, c.Call(ctx, http.MethodPost, target.String(), nil, result)
}

func isForbidden(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden)
}
