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
	Notices    []notice       `json:"notices,omitempty"`
	Counts     map[string]int `json:"counts"`
}

// Respond writes the result of a successful Do. The lists are streamed, so that the values are not in memory twice.
func (r *Run) Respond(w http.ResponseWriter) {
	lists := []struct {
		name string
		keys []string
	}{
		{"skipped", r.plan.Conflicts}, {"expiring", r.plan.Expiring}, {"unknown", r.plan.Unknown},
		{"outside", r.change.Outside.Keys}, {"kept", slices.Concat(r.plan.Moved, r.plan.Kept)},
	}
	s := summary{
		DryRun:     r.dryRun,
		Complete:   r.change.Outside.Whole == nil && len(r.change.Busy) == 0 && !r.change.Split && !r.plan.Futile,
		Batches:    len(r.batches),
		UndoIndex:  r.undoIndex().String(),
		WholeIndex: r.change.Outside.Whole.String(),
		Notices:    r.notices(),
		Counts:     map[string]int{"add": 0, "change": 0, "remove": 0},
	}
	for _, n := range s.Notices {
		s.Warnings = append(s.Warnings, n.Text)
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

// undoIndex returns the selection that reverts the writes of r.
func (r *Run) undoIndex() undo.Selection {
	if slices.ContainsFunc(r.made, func(s undo.Step) bool { return r.Layout.Collection(s.Key()) != "" }) {
		return undo.SelectEach(r.batches)
	}
	return undo.Select(r.batches)
}

// Steps returns writes as the JSON list "changes".
func (f Format) Steps(steps []undo.Step) []byte {
	list := make([]changedKey, len(steps))
	for i, s := range steps {
		list[i] = f.edit(editOf(s))
	}
	return encode(list)
}
