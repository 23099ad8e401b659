//go:build e2e

package console_test

// This file has what a user does on a page. Controls are found by the names that they show or are labelled with.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// open goes to a route, such as "#/cluster". A page that is open already is not loaded again.
func (p *page) open(route string) {
	p.t.Helper()
	p.navigate(p.base + "/ui/" + route)
}

// navigate goes to a URL, as if it was typed.
func (p *page) navigate(url string) {
	p.t.Helper()
	p.cdp("Page.navigate", params{"url": url}, nil)
	p.waitFor(`window.tester && document.readyState === "complete"`)
}

// reload loads the page again.
func (p *page) reload() {
	p.t.Helper()
	p.eval("window.stale = true", nil)
	p.cdp("Page.reload", params{}, nil)
	p.waitFor(`!window.stale && window.tester && document.readyState === "complete"`)
}

// within returns the part of the page that a CSS selector matches first.
func (p *page) within(selector string) *page { return p.narrow("selector", selector) }

// row returns the smallest row, list item, section or article that shows a text.
func (p *page) row(text string) *page { return p.narrow("row", text) }

func (p *page) narrow(kind, what string) *page {
	return &page{p.window, p.t, append(slices.Clone(p.scope), map[string]string{kind: what})}
}

// retry calls attempt until it succeeds, because pages load and render again at any time.
func (p *page) retry(what string, attempt func() error) {
	p.t.Helper()
	if err := poll.For(patience, attempt); err != nil {
		var text string
		_ = p.tryEval(`location.href + "\n" + document.body.innerText.slice(0, 4000)`, &text)
		p.t.Fatalf("%s %v: %v\nThe page shows %s", what, p.scope, err, text)
	}
}

func (p *page) tryEval(expression string, result any) error {
	answer := struct {
		Result           struct{ Value any }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}{}
	answer.Result.Value = result
	if err := p.try("Runtime.evaluate", params{"expression": expression, "returnByValue": true, "awaitPromise": true}, &answer); err != nil {
		return err
	}
	if e := answer.ExceptionDetails; e != nil {
		line, _, _ := strings.Cut(e.Exception.Description, "\n")
		return errors.New(line)
	}
	return nil
}

// ask calls a function of testdata/user.js in the page's scope.
func (p *page) ask(result any, function string, args ...any) error {
	return p.tryEval(fmt.Sprintf("tester.%s(...%s)", function, quote(append([]any{p.scope}, args...))), result)
}

// eval runs JavaScript once, awaits it, and decodes its value into result, which may be nil.
func (p *page) eval(expression string, result any) {
	p.t.Helper()
	if err := p.tryEval(expression, result); err != nil {
		p.t.Fatalf("%s: %v", expression, err)
	}
}

// waitFor waits until a JavaScript expression is truthy.
func (p *page) waitFor(expression string) {
	p.t.Helper()
	p.retry("waiting for "+expression, func() error { return p.tryEval("if (!("+expression+`)) throw new Error("it is false")`, nil) })
}

// text returns the visible text, with each run of white space as one space.
func (p *page) text() (text string) {
	p.t.Helper()
	p.retry("reading", func() error { return p.ask(&text, "text") })
	return text
}

// see waits until all texts are shown at once.
func (p *page) see(texts ...string) {
	p.t.Helper()
	p.retry("looking", func() error { return p.ask(nil, "shows", texts, true) })
}

// gone waits until none of the texts is shown. Call see first: a page that is still loading shows nothing.
func (p *page) gone(texts ...string) {
	p.t.Helper()
	p.retry("looking", func() error { return p.ask(nil, "shows", texts, false) })
}

// offers reports whether a control with exactly this name is shown and enabled now.
func (p *page) offers(name string) (offered bool) {
	p.t.Helper()
	p.retry("looking for "+name, func() error { return p.ask(&offered, "offers", name) })
	return offered
}

// click clicks the control with this name, or else the first that has it as a part. An open modal dialog hides the rest of the page.
func (p *page) click(name string) {
	p.t.Helper()
	p.retry("clicking "+name, func() error {
		var at point
		if err := p.ask(&at, "aim", name); err != nil {
			return err
		}
		p.tap(at)
		var missed bool
		if _ = p.ask(&missed, "missed"); missed { // it fails if the click has left the page
			return errors.New("the control moved away")
		}
		return nil
	})
}

// point is a place in the window, in CSS pixels.
type point struct{ X, Y float64 }

// tap clicks whatever is at a point.
func (p *page) tap(at point) {
	p.t.Helper()
	for _, kind := range []string{"mousePressed", "mouseReleased"} {
		p.cdp("Input.dispatchMouseEvent", params{"type": kind, "x": at.X, "y": at.Y, "button": "left", "clickCount": 1}, nil)
	}
}

// fill replaces the text of the field with this label.
func (p *page) fill(label, text string) {
	p.t.Helper()
	p.retry("filling in "+label, func() error {
		if err := p.ask(nil, "select", label); err != nil {
			return err
		}
		if text == "" {
			p.press("Delete")
		} else {
			p.typeText(text)
		}
		return p.ask(nil, "holds", label, text)
	})
}

// value returns what the field with this label holds.
func (p *page) value(label string) (value string) {
	p.t.Helper()
	p.retry("reading "+label, func() error { return p.ask(&value, "value", label) })
	return value
}

// choose picks an option, by its text, in the list with this label.
func (p *page) choose(label, option string) {
	p.t.Helper()
	p.retry("choosing in "+label, func() error { return p.ask(nil, "choose", label, option) })
}

// typeText enters text where the focus is.
func (p *page) typeText(text string) {
	p.t.Helper()
	p.cdp("Input.insertText", params{"text": text}, nil)
}

var (
	modifierBits = map[string]int{"Alt": 1, "Control": 2, "Meta": 4, "Shift": 8}
	keyCodes     = map[string]int{
		"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "PageUp": 33, "PageDown": 34, "End": 35, "Home": 36,
		"ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40, "Delete": 46, "/": 191, "?": 191, ".": 190,
	}
)

// press presses keys one after the other, such as "Enter", "/", "Shift+Tab" or "Control+a".
func (p *page) press(keys ...string) {
	p.t.Helper()
	for _, chord := range keys {
		parts := strings.Split(chord, "+")
		key, modifiers, text := parts[len(parts)-1], 0, ""
		for _, part := range parts {
			modifiers |= modifierBits[part]
		}
		code, named := keyCodes[key]
		if !named {
			code = int(strings.ToUpper(key)[0])
		}
		if modifiers&^modifierBits["Shift"] == 0 && (len(key) == 1 || key == "Enter") {
			text = strings.Replace(key, "Enter", "\r", 1)
		}
		p.cdp("Input.dispatchKeyEvent", params{"type": "keyDown", "key": key, "text": text, "modifiers": modifiers, "windowsVirtualKeyCode": code}, nil)
		p.cdp("Input.dispatchKeyEvent", params{"type": "keyUp", "key": key, "modifiers": modifiers, "windowsVirtualKeyCode": code}, nil)
	}
}

// tabTo presses Tab or Shift+Tab until the control with this name has the focus. It does not go round, because
// beyond the end of the page Firefox gives the focus to its own controls.
func (p *page) tabTo(name string) {
	p.t.Helper()
	p.retry("tabbing to "+name, func() error {
		err := p.ask(nil, "hasFocus", name)
		var key string
		if err != nil && p.ask(&key, "tabTowards", name) == nil {
			p.press(key)
		}
		return err
	})
}

// copied clicks a control, and returns what that puts on the clipboard.
func (p *page) copied(name string) (text string) {
	p.t.Helper()
	p.eval("tester.clipboard = null", nil)
	p.click(name)
	p.waitFor("tester.clipboard !== null")
	p.eval("tester.clipboard", &text)
	return text
}

// download clicks a control, and returns the file that the browser saves.
func (p *page) download(name string) (file string, content []byte) {
	p.t.Helper()
	p.click(name)
	p.retry("downloading", func() error {
		entries, err := os.ReadDir(p.downloads)
		if err != nil || len(entries) != 1 || strings.HasSuffix(entries[0].Name(), ".crdownload") || strings.HasSuffix(entries[0].Name(), ".part") ||
			strings.Contains(entries[0].Name(), "org.chromium.") {
			return errors.Join(fmt.Errorf("the directory has %v", entries), err)
		}
		file = entries[0].Name()
		content, err = os.ReadFile(filepath.Join(p.downloads, file))
		return errors.Join(err, os.Remove(filepath.Join(p.downloads, file)))
	})
	return file, content
}

// upload clicks a control that asks for a file, and picks one with this content.
func (p *page) upload(name string, content []byte) {
	p.t.Helper()
	file := filepath.Join(p.t.TempDir(), "upload")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.click(name)
	if p.tab != nil {
		p.retry("uploading", func() error { return p.tab.chooseFile(file) })
		return
	}
	var input int64
	p.retry("uploading", func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if input, p.chooser = p.chooser, 0; input == 0 {
			return errors.New("the page asks for no file")
		}
		return nil
	})
	p.cdp("DOM.setFileInputFiles", params{"files": []string{file}, "backendNodeId": input}, nil)
}
