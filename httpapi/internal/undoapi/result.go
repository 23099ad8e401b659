package undoapi

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

// summary is the part of the response that comes before the lists; see UndoResult in the OpenAPI document.
type summary struct {
	DryRun     bool           `json:"dryRun"`
	Complete   bool           `json:"complete"`
	Batches    int            `json:"batches"`
	UndoIndex  string         `json:"undoIndex,omitempty"`
	WholeIndex string         `json:"wholeIndex,omitempty"`
	Warnings   []string       `json:"warnings,omitempty"`
	Counts     map[string]int `json:"counts"`
}

// Respond writes the result of a successful Do. The lists are streamed, so that the values are not in memory twice.
func (r *Run) Respond(w http.ResponseWriter) {
	lists := []struct {
		name string
		keys []string
	}{{"skipped", r.plan.Conflicts}, {"expiring", r.plan.Expiring}, {"unknown", r.plan.Unknown}, {"outside", r.change.Outside.Keys}}
	s := summary{
		DryRun:     r.dryRun,
		Complete:   r.change.Outside.Whole == nil && len(r.change.Busy) == 0,
		Batches:    len(r.batches),
		UndoIndex:  undo.Select(r.batches).String(),
		WholeIndex: r.change.Outside.Whole.String(),
		Warnings:   r.warnings(),
		Counts:     map[string]int{"add": 0, "change": 0, "remove": 0},
	}
	for _, list := range lists {
		s.Counts[list.name] = len(list.keys)
		s.Complete = s.Complete && len(list.keys) == 0
	}
	s.Counts["outside"] = r.change.Outside.Count
	for _, step := range r.made {
		s.Counts[editOf(step).Action()]++
	}

	w.Header()[reply.HeaderContentType] = reply.JSONType
	out := bufio.NewWriterSize(w, reply.Chunk)
	head := encode(s)
	fmt.Fprintf(out, "%s", head[:len(head)-1])
	writeList(out, "changes", min(len(r.made), r.limit), func(i int) any { return r.format.edit(editOf(r.made[i])) })
	for _, list := range lists {
		writeList(out, list.name, min(len(list.keys), r.limit), func(i int) any { return list.keys[i] })
	}
	fmt.Fprintln(out, "}")
	_ = out.Flush() // it fails only if the client is gone
}

func writeList(out *bufio.Writer, name string, length int, item func(i int) any) {
	fmt.Fprintf(out, ",%q:[", name)
	for i := range length {
		if i > 0 {
			fmt.Fprint(out, ",")
		}
		if _, err := out.Write(encode(item(i))); err != nil {
			return
		}
	}
	fmt.Fprint(out, "]")
}

func encode(v any) []byte {
	b, _ := json.Marshal(v) // it has only strings, numbers and booleans
	return b
}

func editOf(s undo.Step) changelist.Edit {
	state := func(n *undo.Node) *changelist.State {
		if n == nil {
			return nil
		}
		return &changelist.State{Value: n.Value, Dir: n.Dir, Expires: n.TTL > 0 || n.Lease != 0}
	}
	return changelist.Edit{Key: s.Key(), Old: state(s.Old), New: state(s.New)}
}

func (r *Run) warnings() (texts []string) {
	warn := func(condition bool, format string, args ...any) {
		if condition {
			texts = append(texts, fmt.Sprintf(format, args...))
		}
	}
	whole := r.change.Outside.Whole
	unreadable := r.change.Outside.Unreadable
	warn(unreadable, "The change also has keys that you may not read. If it was a move, this undo deletes the only copy. "+
		"Ask a user who may read and write all of its keys to undo index %s.", whole)
	warn(whole != nil && !unreadable, "The change also has keys outside %s. To revert all of it: POST %s/undo?index=%s", r.Root, r.api(), whole)
	warn(len(r.plan.Conflicts) > 0, "Keys that have changed since are skipped.")
	warn(len(r.plan.Expiring) > 0, "Keys that had a TTL, a lease or a directory with a TTL are left alone.")
	warn(r.plan.Lapsed, "To restore a directory that had a TTL as a permanent one, add withoutTTL=true.")
	warn(len(r.plan.Unknown) > 0, "Some earlier values were forgotten or evicted, and can only be restored from a backup.")
	warn(len(r.change.Busy) > 0, "Keys that change too often to have a history are left alone, at or below %q.", slices.Compact(slices.Sorted(slices.Values(r.change.Busy))))
	warn(len(r.batches) > 1, "The undo took %d batches, so it was not atomic.", len(r.batches))
	warn(r.dryRun && len(r.made) > 0 && r.keys.Fit(r.made) < len(r.made), "The undo will probably take several batches, and then it is not atomic.")
	return texts
}
