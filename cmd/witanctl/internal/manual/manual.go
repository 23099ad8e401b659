// Package manual generates the man pages and the reference in docs/cli.md from
// the help texts of the commands.
package manual

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Marker ends the part of docs/cli.md that is written by hand.
const Marker = "<!-- The rest is generated from the help texts: go generate ./cmd/witanctl -->\n"

// Commands returns the hidden commands that builds use.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		{Use: "man DIR", Short: "Write the man pages into a directory", Hidden: true, Args: cobra.ExactArgs(1), RunE: writeManPages},
		{Use: "markdown FILE", Short: "Update the reference in docs/cli.md", Hidden: true, Args: cobra.ExactArgs(1), RunE: updatePage},
	}
}

// writeManPages dates the pages by SOURCE_DATE_EPOCH, if that is set.
func writeManPages(cmd *cobra.Command, args []string) error {
	if err := os.MkdirAll(args[0], 0o755); err != nil { //nolint:gosec // man pages are public
		return err
	}
	root := cmd.Root()
	return writeManTree(root, doc.GenManHeader{Section: "1", Source: "witan " + root.Version, Manual: "Witan Manual"}, args[0])
}

// writeManTree is doc.GenManTree with plain switches. cobra would print "--flag[=false]".
func writeManTree(cmd *cobra.Command, header doc.GenManHeader, dir string) error {
	for _, sub := range cmd.Commands() {
		if !sub.IsAvailableCommand() {
			continue
		}
		if err := writeManTree(sub, header, dir); err != nil {
			return err
		}
	}
	var page strings.Builder
	if err := doc.GenMan(cmd, &header, &page); err != nil {
		return err
	}
	file := filepath.Join(dir, strings.ReplaceAll(cmd.CommandPath(), " ", "-")+"."+header.Section)
	return os.WriteFile(file, []byte(strings.ReplaceAll(page.String(), `\fP[=false]`, `\fP`)), 0o644) //nolint:gosec // man pages are public
}

func updatePage(cmd *cobra.Command, args []string) error {
	page, err := os.ReadFile(args[0])
	if err != nil {
		return err
	}
	guide, _, _ := strings.Cut(string(page), Marker)
	return os.WriteFile(args[0], []byte(guide+Marker+Reference(cmd.Root())), 0o644) //nolint:gosec // a page of the documentation
}

// Reference describes the global flags and all commands in Markdown.
func Reference(root *cobra.Command) string {
	var index, details strings.Builder
	for _, group := range root.Groups() {
		title := strings.TrimSuffix(group.Title, ":")
		fmt.Fprintf(&details, "\n## %s\n", title)
		var links []string
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && cmd.IsAvailableCommand() {
				links = append(links, fmt.Sprintf("[%s](#witanctl-%[1]s)", cmd.Name()))
				describe(&details, cmd)
			}
		}
		fmt.Fprintf(&index, "| %s | %s |\n", title, strings.Join(links, ", "))
	}
	return fmt.Sprintf("\n## Commands\n\n| subject | commands |\n|---|---|\n%s\n## Global flags\n\n```text\n%s```\n%s",
		&index, cli.FlagUsages(root.PersistentFlags()), &details)
}

func describe(out *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(out, "\n### %s\n\n%s\n", cmd.CommandPath(), strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short+".")))
	if !cmd.HasSubCommands() {
		fmt.Fprintf(out, "\n```text\n%s %s\n%s```\n", cmd.Parent().CommandPath(), cmd.Use, cli.FlagUsages(cmd.LocalFlags()))
	} else if cmd.HasAvailablePersistentFlags() {
		fmt.Fprintf(out, "\n```text\n%s```\n", cli.FlagUsages(cmd.PersistentFlags()))
	}
	if cmd.Example != "" {
		fmt.Fprintf(out, "\n```sh%s\n```\n", strings.ReplaceAll("\n"+cmd.Example, "\n  ", "\n"))
	}
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			describe(out, sub)
		}
	}
}
