package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

const (
	typicalHeadline = "headline-typical" // the section of readmeFile
	typicalPlain    = "typical-v2-plain" // the section of reportFile for --typical-v2 --no-tls
)

// headlineSources are the sections of reportFile that readmeFile shows side by side.
var headlineSources = []struct {
	section string
	header  []string
}{
	{typicalPlain, []string{"witan, REST", "etcd 3.4", "ratio"}},
	{typicalName, []string{"witan, v3", "etcd 3.7", "ratio"}},
}

// headlineRows are the rows that readmeFile shows: CPU, disk, memory and latency.
var headlineRows = []string{
	"CPU of all members, share of a core",
	"written a second, per member",
	"resident memory per member",
	"anonymous memory per member",
	"from a put to its watcher, p50",
}

// writeHeadline builds the table of readmeFile from reportFile, because one run measures only one API.
func writeHeadline() error {
	page, err := os.ReadFile(reportFile)
	if err != nil {
		return err
	}
	joined := &table{header: []string{""}}
	for _, source := range headlineSources {
		rows := rowsOf(string(page), source.section)
		if len(rows) == 0 {
			continue
		}
		if joined.rows == nil {
			for _, row := range rows {
				joined.add(row[0])
			}
		}
		fits := func(row, other []string) bool { return row[0] == other[0] && len(row) == 1+len(source.header) }
		if !slices.EqualFunc(rows, joined.rows, fits) {
			return fmt.Errorf("%s is unchanged, because the table %q has other rows or servers; measure it again", readmeFile, source.section)
		}
		joined.header = append(joined.header, source.header...)
		for i, row := range rows {
			joined.rows[i] = append(joined.rows[i], row[1:]...)
		}
	}
	joined.rows = slices.DeleteFunc(joined.rows, func(row []string) bool { return !slices.Contains(headlineRows, row[0]) })
	var text strings.Builder
	joined.markdown(&text)
	return replaceSection(readmeFile, typicalHeadline, text.String())
}

// rowsOf returns the cells of the table in a section of a page, without the header.
func rowsOf(page, section string) (rows [][]string) {
	begin, end := sectionMarks(section)
	_, text, _ := strings.Cut(page, begin)
	text, _, _ = strings.Cut(text, end)
	_, text, _ = strings.Cut(text, "---:|\n")
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "|") {
			rows = append(rows, strings.Split(strings.Trim(line, "| \n"), " | "))
		}
	}
	return rows
}
