// Package output prints the results of etcdctl v3's commands in its formats:
// simple, json, fields, table and protobuf.
package output

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Result is what a command prints, in each format that it has.
type Result struct {
	Message proto.Message  // for protobuf, and for json unless JSON is set
	JSON    any            // where etcdctl's JSON is not that of Message
	Simple  func(*Printer) // nil prints Rows, with commas between the cells
	Fields  func(*Printer)
	Heading []string
	Rows    [][]string

	title    string // of Sections
	sections []Result
}

// Response is a response of the v3 API.
type Response interface {
	proto.Message
	GetHeader() *pb.ResponseHeader
}

// Line returns the Result of a response that says only that the request was done.
func Line(r Response, format string, args ...any) Result {
	return Result{
		Message: r,
		Simple:  func(p *Printer) { p.Linef(format, args...) },
		Fields:  func(p *Printer) { p.Header(r.GetHeader()) },
	}
}

// Sections returns a Result that is a line of text, and then results with an empty line before each.
func Sections(title string, sections []Result) Result {
	return Result{title: title, sections: sections}
}

// Reject fails if the user asks for one of the formats that a command lacks. It
// is called before the request, so that a command that fails has changed nothing.
func Reject(app *cli.App, lacking ...cli.Format) error {
	if slices.Contains(lacking, app.Output) {
		return cli.Failf(cli.ExitBadFeature, "%s not supported as output format", app.Output)
	}
	return nil
}

// Call connects, makes a request within --command-timeout, and prints its result, which has no table.
func Call(cmd *cobra.Command, app *cli.App, request func(context.Context, *clientv3.Client) (Result, error)) error {
	if err := Reject(app, cli.FormatTable); err != nil {
		return err
	}
	return app.DoV3(cmd.Context(), func(ctx context.Context, c *clientv3.Client) error {
		result, err := request(ctx, c)
		if err != nil {
			return err
		}
		return Print(cmd.Context(), app, result)
	})
}

// Print writes a result to standard output. It returns early if ctx ends while a pipe is full.
func Print(ctx context.Context, app *cli.App, r Result) error {
	return cli.Interruptible(ctx, func() error {
		p := newPrinter(app)
		if err := r.print(p, app); err != nil {
			return err
		}
		return p.out.Flush()
	})
}

func (r Result) print(p *Printer, app *cli.App) error {
	switch {
	case r.title != "":
		p.Linef("%s", r.title)
		for _, section := range r.sections {
			p.Linef("")
			if err := section.print(p, app); err != nil {
				return err
			}
		}
	case app.JSON():
		if r.JSON == nil {
			r.JSON = r.Message
		}
		return errors.Join(p.out.Flush(), app.PrintJSON(r.JSON))
	case app.Output == cli.FormatProtobuf:
		encoded, err := proto.Marshal(r.Message)
		p.write(string(encoded))
		return err
	case app.Output == cli.FormatFields:
		r.Fields(p)
	case app.Output == cli.FormatTable:
		p.table(r.Heading, r.Rows)
	case r.Simple != nil:
		r.Simple(p)
	default:
		for _, row := range r.Rows {
			p.Linef("%s", strings.Join(p.names(row), ", "))
		}
	}
	return nil
}
