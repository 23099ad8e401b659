//go:build e2e

package console_test

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// hurry makes every click seem to come the moment that a dialog has appeared, however slow the machine is.
func (p *page) hurry() {
	p.t.Helper()
	p.eval(`void Object.defineProperty(MouseEvent.prototype, "timeStamp", {get: () => 0, configurable: true})`, nil)
}

// relax ends hurry.
func (p *page) relax() {
	p.t.Helper()
	p.eval(`delete MouseEvent.prototype.timeStamp`, nil)
}

// actionAt returns where the open dialog has the button for its action.
func (p *page) actionAt() (at point) {
	p.t.Helper()
	p.eval(`{
		const box = document.querySelector("dialog .dialog-buttons > :last-child").getBoundingClientRect();
		({x: box.right - 30, y: box.y + box.height / 2});
	}`, &at)
	return at
}

// isIdle fails the test unless a dialog is open, and waits for no request. A submission begins within its click or key press.
func (p *page) isIdle() {
	p.t.Helper()
	var idle bool
	p.eval(`Boolean(document.querySelector("dialog[open]:not([data-busy])"))`, &idle)
	if !idle {
		p.t.Fatal("the dialog has taken the input")
	}
}

func TestE2EDialogs(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	for name, part := range map[string]func(valueStore){
		"double tap": doubleTapOnSave, "refusal": secondConfirmation, "quick user": quickUser, "back": backClosesDialogs,
		"page behind": tapThroughDialog, "slow opening": doubleClickOnDelete,
	} {
		t.Run(name, func(t *testing.T) { part(valueStore{t, url, "v2"}) })
	}
}

// reviewLongValue opens the review of an edit that is longer than any screen.
func reviewLongValue(s valueStore, key string) (p, dialog *page) {
	s.put(key, "old")
	p, panel := s.open(key)
	panel.click("Edit")
	p.eval(`{
		const area = document.querySelector(".editor textarea");
		area.value = "line\n".repeat(300); // as if pasted: fill would lay out the page after each line
		area.dispatchEvent(new Event("input"));
	}`, nil)
	panel.click("Review and save")
	p.within("dialog").see("The key will not expire")
	return p, p.within("dialog")
}

func doubleTapOnSave(s valueStore) {
	p, dialog := reviewLongValue(s, "/tapped")
	p.resize(390, 720)
	p.eval(`document.styleSheets[0].insertRule("dialog { margin-bottom: 0 }")`, nil) // so that the buttons of both dialogs coincide with any font
	s.put("/tapped", "theirs")
	save := p.actionAt()
	p.tap(save)
	dialog.see("Someone else has changed this key")
	p.waitFor(`document.elementFromPoint(` + quote(save.X) + `, ` + quote(save.Y) + `).textContent === "Overwrite"`)
	p.hurry()
	for range 2 {
		p.tap(save)
		p.isIdle()
	}
	s.holds("/tapped", "theirs")
	p.relax()

	// The conflict comes again, and opens at its top.
	p.resize(1280, 800)
	s.put("/tapped", "theirs again")
	dialog.click("Overwrite")
	dialog.see("theirs again")
	var scroll struct{ Top, Hidden float64 }
	p.eval(`((d) => ({top: d.scrollTop, hidden: d.scrollHeight - d.clientHeight}))(document.querySelector("dialog"))`, &scroll)
	if scroll.Top != 0 || scroll.Hidden == 0 {
		s.t.Errorf("the dialog is scrolled by %v of %v pixels", scroll.Top, scroll.Hidden)
	}
	p.confirm("Overwrite")
	s.holds("/tapped", strings.Repeat("line\n", 300))
}

// secondConfirmation repeats a tap and a key on a dialog that stays open, and asks about another value.
func secondConfirmation(s valueStore) {
	s.put("/deleted", "first")
	p, panel := s.open("/deleted")
	dialog := p.within("dialog")
	panel.click("Delete key")
	dialog.see("first")
	s.put("/deleted", "second")
	dialog.tabTo("Delete")
	p.press("Enter")
	dialog.see("second", "it was not deleted")
	p.press("Enter")
	p.isIdle()

	s.put("/deleted", "third")
	dialog.click("Delete")
	dialog.see("third", "it was not deleted")
	p.hurry()
	p.tap(p.actionAt())
	p.isIdle()
	s.holds("/deleted", "third")
}

// quickUser confirms at once, with a pointer that has moved and with the keyboard. Only a key that is held down does not count.
func quickUser(s valueStore) {
	s.put("/quick", "old")
	p, panel := s.open("/quick")
	p.hurry()
	panel.click("Delete key")
	p.within("dialog").see("old")
	p.tap(p.actionAt())
	panel.see("This key was deleted")
	s.holds("/quick", noKey)

	s.put("/quick", "new")
	panel.see("new")
	p.tabTo("Copy key")
	p.press("Enter")
	p.fill("To", "/copy")
	if !*inFirefox {
		p.cdp("Input.dispatchKeyEvent", params{"type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": keyCodes["Enter"], "autoRepeat": true}, nil)
		p.isIdle()
	}
	p.press("Enter")
	p.see("Copied")
	s.holds("/copy", "new")
}

// tapThroughDialog repeats the tap that has closed a dialog.
func tapThroughDialog(s valueStore) {
	s.put("/through", "old")
	p, panel := s.open("/through")
	panel.click("Delete key")
	p.within("dialog").see("old")
	confirm := p.actionAt()
	p.tap(confirm)
	panel.see("This key was deleted")
	p.waitFor(`!document.querySelector("dialog")`)
	p.eval(`document.body.addEventListener("click", () => { window.isReached = true; })`, nil)
	p.hurry()
	p.tap(confirm)
	var reached bool
	if p.eval(`Boolean(window.isReached)`, &reached); reached {
		s.t.Error("the page has taken the tap that was meant for the dialog")
	}
}

// doubleClickOnDelete clicks again while the dialog still waits for what it is to show.
func doubleClickOnDelete(s valueStore) {
	s.put("/twice", "old")
	p, panel := s.open("/twice")
	panel.see("old")
	p.eval(`{
		const button = [...document.querySelectorAll("button")].find((b) => (b.ariaLabel ?? b.title) === "Delete key");
		button.click();
		button.click();
	}`, nil)
	p.within("dialog").see("old")
	p.confirm("Delete")
	panel.see("This key was deleted")
	p.waitFor(`!document.querySelector("dialog")`)
}

func backClosesDialogs(s valueStore) {
	s.put("/back/key", "1")
	p := openPage(s.t, s.url, "#/cluster")
	p.see("Members")
	p.open("#/keys?api=v2&dir=/back")
	p.click("New key")
	p.fill("Key", "/back/new.json")
	p.fill("Value", "{")

	// The console's own correction of the URL is no reason to close.
	p.eval(`import("./core/router.js").then(({ go }) => go(location.hash + "&hidden=true", { replace: true }))`, nil)
	p.within("dialog").click("Create")
	p.see("Create anyway")
	p.eval("history.back()", nil)
	p.waitFor(`location.hash === "#/cluster" && !document.querySelector("dialog")`)
	p.see("1 draft")
	p.gone("may or may not")
}
