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
	{typicalPlain, []string{"witan, v2", "etcd 3.4, v2"}},
	{typicalName, []string{"witan, v3", "etcd 3.7, v3"}},
}

// headlineRows maps the rows that readmeFile shows to their names there, which must need no glossary.
var headlineRows = map[string]string{
	"CPU of all members, share of a core": "CPU of all members, share of a core",
	"written a second, per member":        "disk writes per member and second",
	"resident memory per member":          "memory per member",
	"from a put to its watcher, p50":      "median time until a watcher sees a write",
}

// sourceColumns counts the cells of a row in reportFile: its name, witan, etcd and their ratio.
const sourceColumns = 4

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
		fits := func(row, other []string) bool { return row[0] == other[0] && len(row) == sourceColumns }
		if !slices.EqualFunc(rows, joined.rows, fits) {
			return fmt.Errorf("%s is unchanged, because the table %q has other rows or servers; measure it again", readmeFile, source.section)
		}
		joined.header = append(joined.header, source.header...)
		for i, row := range rows {
			witan, etcd, ratio := row[1], row[2], row[3]
			if strings.HasPrefix(ratio, "**") { // witan is worse
				etcd = "**" + etcd + "**"
			}
			joined.rows[i] = append(joined.rows[i], witan, etcd)
		}
	}
	joined.rows = slices.DeleteFunc(joined.rows, func(row []string) bool { return headlineRows[row[0]] == "" })
	for _, row := range joined.rows {
		row[0] = headlineRows[row[0]]
	}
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
