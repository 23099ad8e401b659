//go:build e2e

package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// numbersInView is an expression with the line numbers that the editor shows. A number counts as 0 unless the
// browser finds that same line of the text beside its top and beside its bottom.
const numbersInView = `(() => {
	const area = document.querySelector(".editor textarea"), box = area.getBoundingClientRect();
	const text = document.querySelector(".line-numbers > div").firstChild;
	const lineAt = (y) => area.value.slice(0, document.caretPositionFromPoint(box.left + 12, y).offset).split("\n").length;
	return [...(text?.data ?? "").matchAll(/\d+/g)].flatMap((number) => {
		const range = new Range();
		range.setStart(text, number.index);
		range.setEnd(text, number.index + number[0].length);
		const { top, bottom } = range.getBoundingClientRect();
		if (top < box.top + 10 || bottom > box.top + area.clientHeight - 5) return [];
		return [top + 1, bottom - 1].every((y) => lineAt(y) === Number(number[0])) ? Number(number[0]) : 0;
	});
})()`

// showsLine waits until the number of a line is in view, and every number in view is beside its line.
func (p *page) showsLine(line int) {
	p.t.Helper()
	p.waitFor(fmt.Sprintf(`((numbers) => numbers.includes(%d) && !numbers.includes(0))(%s)`, line, numbersInView))
}

func TestE2EEditorNumbersLines(t *testing.T) {
	t.Parallel()
	const (
		lines = 12_000
		area  = `document.querySelector(".editor textarea")`
	)
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	var file strings.Builder
	file.WriteString("# 商店 🛒" + strings.Repeat(" a line that is wider than the editor", 20))
	for line := 2; line <= lines; line++ {
		fmt.Fprintf(&file, "\nline%d: 值", line)
	}
	s.put("/shop.yaml", file.String())
	p, panel := s.open("/shop.yaml")
	panel.click("Edit")
	p.showsLine(2)
	p.shot("editor")

	// The buttons are at the bottom of the pane, which does not scroll.
	p.waitFor(`((pane) => pane.scrollHeight <= pane.clientHeight &&
		pane.getBoundingClientRect().bottom - document.querySelector(".editor .primary").getBoundingClientRect().bottom < 40
	)(document.querySelector(".key-detail > .card"))`)

	p.eval(area+`.scrollTop = 100_007`, nil)
	p.showsLine(5005)
	p.eval(area+`.scrollTop = 1e9`, nil)
	p.showsLine(lines)

	// Typing adds a number, and the browser's own undo takes it away.
	p.eval(area+`.setSelectionRange(1e9, 1e9)`, nil)
	p.press("Enter", "x")
	p.eval(area+`.scrollTop = 1e9`, nil)
	p.showsLine(lines + 1)
	p.waitFor(area + `.value.endsWith("值") || !document.execCommand("undo")`)
	p.waitFor(fmt.Sprintf(`document.querySelector(".line-numbers").textContent.endsWith("\n%d")`, lines))

	// Zooming gives the lines a fractional height.
	p.eval(`document.documentElement.style.zoom = 0.67`, nil)
	p.eval(area+`.scrollTop = 1e9`, nil)
	p.showsLine(lines - 1)
}
