package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// The pages in which --write replaces a section.
const (
	reportFile = "docs/internals/benchmarks.md"
	readmeFile = "README.md"
)

// machineSection is the section of reportFile that describes the machine for all tables.
const machineSection = "machine"

// typicalHeadline is the section of readmeFile with the table of --typical.
const typicalHeadline = "headline-typical"

// summary says how a comparison with etcd is summed up.
type summary struct {
	title   string      // of its picture
	picture string      // the file
	section string      // of readmeFile
	rows    [][2]string // of that section: the name of a workload, and its title there
}

// summaries has the summary of each section of reportFile that has one.
var summaries = map[string]summary{
	"result": {"The v2 API: witan's cost, divided by that of etcd 3.4", "docs/performance-v2.svg", "headline", [][2]string{
		{"put", "CPU per write, 64 connections"},
		{"get", "CPU per read, 64 connections"},
		{"watch-memory", "memory per waiting watch"},
		{"disk-4k", "bytes written to disk per byte stored, values of 4 KiB"},
	}},
	"v3": {"The v3 API: witan's cost, divided by that of etcd 3.7", "docs/performance-v3.svg", "headline-v3", [][2]string{
		{"put", "CPU per write, 64 callers"},
		{"get", "CPU per read, 64 callers"},
		{"idle-memory", "memory of an idle member"},
		{"memory-light", "peak memory of a member with 4 MB of keys"},
		{"memory", "memory after writing 2 GB of keys"},
	}},
}

// writePages writes the tables and the facts to reportFile, and the picture and the headline if the run has them.
func (r report) writePages() error {
	var text strings.Builder
	for _, t := range r.tables() {
		t.markdown(&text)
		text.WriteString("\n")
	}
	if err := replaceSection(reportFile, r.options.section(), text.String()+bulleted(r.facts())); err != nil {
		return err
	}
	if err := replaceSection(reportFile, machineSection, bulleted(r.host.facts())); err != nil {
		return err
	}
	if r.options.typical && slices.Equal(r.options.servers, []string{etcdName, witanName}) {
		return writeHeadline(typicalHeadline, r.typicalTable())
	}
	s, has := summaries[r.options.section()]
	picture := r.picture(s.title)
	if !has || picture == "" {
		return nil
	}
	if err := os.WriteFile(s.picture, []byte(picture), 0o644); err != nil {
		return err
	}
	return writeHeadline(s.section, r.headline(s.rows))
}

// writeHeadline writes a table, unless it is nil, to a section of readmeFile.
func writeHeadline(section string, headline *table) error {
	if headline == nil {
		return nil
	}
	var text strings.Builder
	headline.markdown(&text)
	return replaceSection(readmeFile, section, text.String())
}

func bulleted(facts [][2]string) string {
	var text strings.Builder
	for _, fact := range facts {
		fmt.Fprintf(&text, "- %s: %s\n", fact[0], fact[1])
	}
	return text.String()
}

// headline returns a table of the README, or nil unless all its rows were measured as it describes them.
func (r report) headline(rows [][2]string) *table {
	if r.options.replace != (parameters{}) {
		return nil
	}
	t := &table{header: []string{"", witanName, etcdName}}
	all := r.options.all()
	for _, row := range rows {
		ours, theirs := r.figures(row[0], witanName, costOf), r.figures(row[0], etcdName, costOf)
		if len(ours) == 0 || len(theirs) == 0 {
			return nil
		}
		w := all[slices.Index(namesOf(all), row[0])]
		t.add(row[1], r.cost(w, witanName), r.cost(w, etcdName))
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
