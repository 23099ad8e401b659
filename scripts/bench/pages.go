package main

import (
	"fmt"
	"os"
	"strings"
)

// The pages in which --write replaces a section, and the section of the README.
const (
	reportFile      = "docs/performance.md"
	readmeFile      = "README.md"
	headlineSection = "headline"
)

// writePages writes the tables and the facts to reportFile, and the headline, if any, to readmeFile.
func (r report) writePages() error {
	var text strings.Builder
	for _, t := range r.tables() {
		t.markdown(&text)
		text.WriteString("\n")
	}
	for _, line := range r.facts() {
		fmt.Fprintf(&text, "- %s: %s\n", line[0], line[1])
	}
	if err := replaceSection(reportFile, r.options.section(), text.String()); err != nil {
		return err
	}
	headline := r.headline()
	if headline == nil || r.options.v3 {
		return nil
	}
	text.Reset()
	headline.markdown(&text)
	return replaceSection(readmeFile, headlineSection, text.String())
}

// headline returns the README's table, or nil unless all its rows were measured as it describes them.
func (r report) headline() *table {
	titles := map[string]string{
		"put":          "server CPU per write, 64 connections",
		"get":          "server CPU per read, 64 connections",
		"mixed":        "server CPU per request of a registry with heartbeats, listings, watchers and locks",
		"watch-memory": "memory per waiting watch",
	}
	t := &table{header: []string{"", witanName, etcdName}}
	for _, w := range workloads() {
		if titles[w.name] == "" {
			continue
		}
		ours, theirs := r.figures(w.name, witanName, costOf), r.figures(w.name, etcdName, costOf)
		if len(ours) == 0 || len(theirs) == 0 || w.replacedBy(r.options.replace) != w.parameters {
			return nil
		}
		t.add(titles[w.name], w.format(spreadOf(ours).Median), w.format(spreadOf(theirs).Median))
	}
	return t
}

// splitPage returns the text of the page at path before and after a section, its marks included.
func splitPage(path, section string) (before, after string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", "", err
	}
	begin, end := "<!-- begin "+section+": written by scripts/bench -->\n", "<!-- end "+section+" -->\n"
	before, rest, _ := strings.Cut(string(text), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		return "", "", fmt.Errorf("%s lacks the lines %q and %q", path, begin, end)
	}
	return before + begin, end + after, nil
}

func replaceSection(path, section, text string) error {
	before, after, err := splitPage(path, section)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(before+"\n"+text+"\n"+after), 0o644)
}
