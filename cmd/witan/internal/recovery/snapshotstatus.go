package recovery

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/cluster/offline"
)

// statusFormats has the text of a status for each --write-out, as etcdutl 3.7 prints it.
var statusFormats = map[string]func(offline.SnapshotStatus) string{
	"simple": func(s offline.SnapshotStatus) string { return strings.Join(statusCells(s), ", ") },
	"table": func(s offline.SnapshotStatus) string {
		return boxTable([]string{"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION"}, statusCells(s))
	},
	"json": func(s offline.SnapshotStatus) string {
		text, _ := json.Marshal(s) // numbers and a string
		return string(text)
	},
	"fields": func(s offline.SnapshotStatus) string {
		return fmt.Sprintf("\"Hash\" : %d\n\"Revision\" : %d\n\"Keys\" : %d\n\"Size\" : %d\n\"Version\" : %s", s.Hash, s.Revision, s.Keys, s.Size, s.Version)
	},
}

// printSnapshotStatus is `witan snapshot status`.
func printSnapshotStatus(ctx context.Context, path string, identityFiles []string, format string, stdout io.Writer) error {
	text, known := statusFormats[format]
	if !known {
		return exitError{fmt.Errorf("--write-out: %q is not one of: simple, json, table, fields", format), exitBadFormat}
	}
	in, err := openBackup(ctx, path, identityFiles...)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it was only read
	status, err := offline.ReadSnapshotStatus(ctx, in)
	if err != nil {
		return fmt.Errorf("%s: %w", sourceName(path), err)
	}
	_, err = fmt.Fprintln(stdout, text(status))
	return err
}

func statusCells(s offline.SnapshotStatus) []string {
	return []string{fmt.Sprintf("%x", s.Hash), strconv.FormatInt(s.Revision, 10), strconv.Itoa(s.Keys), humanize.Bytes(uint64(s.Size)), s.Version}
}

// boxTable draws one row of ASCII cells, aligned right, below centered headings.
func boxTable(headings, cells []string) string {
	var rules, head, row []string
	for i, heading := range headings {
		width := max(len(heading), len(cells[i]))
		rules = append(rules, strings.Repeat("─", width+2))
		head = append(head, fmt.Sprintf(" %-*s ", width, strings.Repeat(" ", (width-len(heading))/2)+heading))
		row = append(row, fmt.Sprintf(" %*s ", width, cells[i]))
	}
	return fmt.Sprintf("┌%s┐\n│%s│\n├%s┤\n│%s│\n└%s┘",
		strings.Join(rules, "┬"), strings.Join(head, "│"), strings.Join(rules, "┼"), strings.Join(row, "│"), strings.Join(rules, "┴"))
}
