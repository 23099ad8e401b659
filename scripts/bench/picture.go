package main

import (
	"fmt"
	"html"
	"math"
	"strings"
)

// The layout of a picture, in pixels.
const (
	pictureWidth = 900
	labelsWidth  = 570 // the bars begin here
	barOfOne     = 140 // the length of a bar for a ratio of 1
	rowHeight    = 18
	headHeight   = 52

	longestBar = 2 // the ratio at which bars are cut
)

// picture returns an SVG file with a bar for the ratio witan/etcd of each row, or "" if no row has both figures.
func (r report) picture(title string) string {
	var bars strings.Builder
	y := headHeight
	for _, w := range r.options.selected() {
		cost := ratioOf(r.figures(w.name, witanName, costOf), r.figures(w.name, etcdName, costOf))
		if math.IsNaN(cost.Median) {
			continue
		}
		colour := "#5bb5a9"
		if cost.Median > 1 {
			colour = "#e8984a"
		}
		length := func(ratio float64) float64 { return barOfOne * min(ratio, longestBar) }
		fmt.Fprintf(&bars, `<text x="%d" y="%d" text-anchor="end">%s</text>`, labelsWidth-8, y+11, html.EscapeString(w.title()))
		fmt.Fprintf(&bars, `<rect x="%d" y="%d" width="%.0f" height="13" fill="%s"/>`, labelsWidth, y, max(length(cost.Median), 1), colour)
		fmt.Fprintf(&bars, `<path d="M%.0f %d.5H%.0f" stroke="#1b2321"/>`, labelsWidth+length(cost.Min), y+6, labelsWidth+length(cost.Max))
		fmt.Fprintf(&bars, `<text x="%d" y="%d" text-anchor="end">%s</text>`+"\n", pictureWidth-12, y+11, ratio(cost.Median))
		y += rowHeight
	}
	if bars.Len() == 0 {
		return ""
	}
	const frame = `<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" font-family="sans-serif" font-size="11" fill="#1b2321">
<rect width="100%%" height="100%%" fill="#fff"/>
<text x="12" y="22" font-size="14" font-weight="bold">%[3]s</text>
<text x="12" y="40">CPU time, unless the row names another cost. Shorter is better. Lines span the rounds.</text>
%[4]s<path d="M%[5]d.5 44V%[6]d" stroke="#1b2321" stroke-dasharray="3"/><text x="%[5]d" y="40" text-anchor="middle">etcd = 1</text>
</svg>
`
	return fmt.Sprintf(frame, pictureWidth, y+8, html.EscapeString(title), &bars, labelsWidth+barOfOne, y)
}
