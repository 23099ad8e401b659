package output

import (
	"bufio"
	"fmt"
	"strings"
	"unicode/utf8"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Printer writes the lines of a result. A terminal gets control characters
// escaped, and a pipe the exact bytes.
type Printer struct {
	out           *bufio.Writer // keeps the first error for Flush
	terminal, hex bool
}

func newPrinter(app *cli.App) *Printer {
	return &Printer{out: bufio.NewWriter(app.Stdout), terminal: cli.IsTerminal(app.Stdout), hex: app.Hex}
}

func (p *Printer) write(text string) {
	if p.terminal {
		text = cli.Escape(text)
	}
	fmt.Fprint(p.out, text)
}

// Linef prints one line.
func (p *Printer) Linef(format string, args ...any) { p.write(fmt.Sprintf(format+"\n", args...)) }

// Name returns a key or a name so that it keeps to its line on a terminal.
func (p *Printer) Name(name string) string {
	if p.terminal {
		return cli.Printable(name)
	}
	return name
}

func (p *Printer) names(names []string) []string {
	shown := make([]string, len(names))
	for i, name := range names {
		shown[i] = p.Name(name)
	}
	return shown
}

// Data returns a key or a value as --hex asks for it.
func (p *Printer) Data(data []byte) string {
	if !p.hex {
		return string(data)
	}
	const digits = "0123456789abcdef"
	text := make([]byte, 0, 4*len(data))
	for _, b := range data {
		text = append(text, '\\', 'x', digits[b>>4], digits[b&15])
	}
	return string(text)
}

// Field prints one line of the format fields. Text is quoted.
func (p *Printer) Field(name string, value any) {
	switch value.(type) {
	case string, []byte:
		p.Linef("%q : %q", name, value)
	default:
		p.Linef("%q : %v", name, value)
	}
}

// List is Field for any number of names.
func (p *Printer) List(name string, values []string) {
	line := fmt.Sprintf("%q :", name)
	for _, value := range values {
		line += fmt.Sprintf(" %q", value)
	}
	p.Linef("%s", line)
}

// ID is Field for the id of a member or a cluster.
func (p *Printer) ID(name string, id uint64) {
	if p.hex {
		p.Linef("%q : %x", name, id)
	} else {
		p.Field(name, id)
	}
}

// Lease is Field for the id of a lease.
func (p *Printer) Lease(name string, id int64) {
	if p.hex {
		p.Linef("%q : %016x", name, id)
	} else {
		p.Field(name, id)
	}
}

// Header prints the fields with which every response begins.
func (p *Printer) Header(h *pb.ResponseHeader) {
	p.ID("ClusterID", h.GetClusterId())
	p.ID("MemberID", h.GetMemberId())
	p.Field("Revision", h.GetRevision())
	p.Field("RaftTerm", h.GetRaftTerm())
}

// table draws a frame of ASCII, with the heading in the middle of its cells and the rows on the right.
func (p *Printer) table(heading []string, rows [][]string) {
	lines := [][]string{heading}
	for _, row := range rows {
		lines = append(lines, p.names(row))
	}
	widths := make([]int, len(heading))
	for _, line := range lines {
		for i, cell := range line {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	rule := "+"
	for _, width := range widths {
		rule += strings.Repeat("-", width+2) + "+"
	}
	p.Linef("%s", rule)
	for n, line := range lines {
		for i, cell := range line {
			left, right := widths[i]-utf8.RuneCountInString(cell), 0
			if n == 0 {
				left, right = left/2, left-left/2
			}
			p.write(fmt.Sprintf("| %*s%s%*s ", left, "", cell, right, ""))
		}
		if p.Linef("|"); n == 0 {
			p.Linef("%s", rule)
		}
	}
	p.Linef("%s", rule)
}
