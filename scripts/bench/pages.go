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

// summaries has the picture of each section of reportFile that has one.
var summaries = map[string]struct{ title, picture string }{
	"result": {"The v2 API: witan's cost, divided by that of etcd 3.4", "docs/performance-v2.svg"},
	"v3":     {"The v3 API: witan's cost, divided by that of etcd 3.7", "docs/performance-v3.svg"},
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
		return writeHeadline()
	}
	p, has := summaries[r.options.section()]
	picture := r.picture(p.title)
	if !has || picture == "" {
		return nil
	}
	return os.WriteFile(p.picture, []byte(picture), 0o644)
}

func bulleted(facts [][2]string) string {
	var text strings.Builder
	for _, fact := range facts {
		fmt.Fprintf(&text, "- %s: %s\n", fact[0], fact[1])
	}
	return text.String()
}

func sectionMarks(section string) (begin, end string) {
	return "<!-- begin " + section + ": written by scripts/bench -->\n", "<!-- end " + section + " -->\n"
}

// splitPage returns the text of the page at path before and after a section, its marks included.
func splitPage(path, section string) (before, after string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", "", err
	}
	begin, end := sectionMarks(section)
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
