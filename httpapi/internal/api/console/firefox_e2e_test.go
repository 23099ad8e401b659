//go:build e2e

package console_test

// The tests speak Chromium's DevTools protocol. This file does the same commands in Firefox (make firefox).

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

var inFirefox = flag.Bool("firefox", false, "run the tests in Firefox; only one tab can have the focus, so add -parallel 1")

// firefoxScript reports what the log of BiDi leaves out, and keeps the input that asks for a file.
const firefoxScript = `
addEventListener("securitypolicyviolation", (e) => console.error("against the Content Security Policy:", e.violatedDirective, e.blockedURI));
const clickInput = HTMLInputElement.prototype.click;
HTMLInputElement.prototype.click = function () { if (this.type === "file") window.chooser = this; else clickInput.call(this); };
addEventListener("click", (e) => { if (e.target.type === "file") { e.preventDefault(); window.chooser = e.target; } });`

// webDriverKeys are WebDriver's codes of the keys that have names.
var webDriverKeys = map[string]string{
	"Backspace": "\ue003", "Tab": "\ue004", "Enter": "\ue006", "Shift": "\ue008", "Control": "\ue009", "Alt": "\ue00a", "Escape": "\ue00c",
	"PageUp": "\ue00e", "PageDown": "\ue00f", "End": "\ue010", "Home": "\ue011", "ArrowLeft": "\ue012", "ArrowUp": "\ue013",
	"ArrowRight": "\ue014", "ArrowDown": "\ue015", "Delete": "\ue017", "Meta": "\ue03d",
}

// firefoxTab is the id of a tab.
type firefoxTab struct{ id string }

func (p *page) openInFirefox() {
	t := p.t
	t.Helper()
	program := binaries.Program(t, "firefox-esr")
	firefox.once.Do(func() { firefox.err = firefox.start(program) })
	if firefox.err != nil {
		t.Fatalf("starting Firefox: %v", firefox.err)
	}
	p.downloads = t.TempDir()
	var made struct{ UserContext, Context string }
	if err := errors.Join(
		firefox.call("browser.createUserContext", params{}, &made),
		firefox.call("browsingContext.create", params{"type": "window", "userContext": made.UserContext}, &made),
		firefox.call("browser.setDownloadBehavior", params{
			"downloadBehavior": params{"type": "allowed", "destinationFolder": p.downloads}, "userContexts": []string{made.UserContext},
		}, nil),
	); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = firefox.call("browser.removeUserContext", params{"userContext": made.UserContext}, nil) })
	p.tab = &firefoxTab{made.Context}
	firefox.mu.Lock()
	defer firefox.mu.Unlock()
	firefox.listeners[made.Context] = p.recordFirefox
}

// recordFirefox is record for the events of Firefox.
func (p *page) recordFirefox(method string, event json.RawMessage) {
	var e struct {
		Level, Text, Message, Type string
		Request                    struct{ Method, URL string }
		Response                   struct{ Status int }
	}
	err := json.Unmarshal(event, &e)
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err != nil:
		p.problems = append(p.problems, err.Error())
	case method == "network.beforeRequestSent":
		p.noteRequest(e.Request.Method, e.Request.URL)
	case e.Response.Status >= 400:
		p.failures = append(p.failures, fmt.Sprintf("a status of %d for %s", e.Response.Status, e.Request.URL))
	case strings.HasPrefix(e.Text, "Loading module from"): // its response was counted
	case e.Level == "error":
		p.problems = append(p.problems, "an error in the console: "+e.Text)
	case method == "browsingContext.userPromptOpened":
		p.problems = append(p.problems, fmt.Sprintf("a JavaScript dialog (%s): %s", e.Type, e.Message))
	}
}

// try does a command of the DevTools protocol.
func (f *firefoxTab) try(method string, with params, result any) error {
	call := func(command string, with params) error {
		with["context"] = f.id
		return firefox.call(command, with, result)
	}
	act := func(source string, actions ...params) error {
		return call("input.performActions", params{"actions": []params{{"type": source, "id": source, "actions": actions}}})
	}
	switch method {
	case "Runtime.evaluate":
		return f.evaluate(fmt.Sprint(with["expression"]), result)
	case "Page.addScriptToEvaluateOnNewDocument":
		return firefox.call("script.addPreloadScript", params{"functionDeclaration": fmt.Sprint("() => {", with["source"], firefoxScript, "}"), "contexts": []string{f.id}}, nil)
	case "Page.navigate":
		return call("browsingContext.navigate", params{"url": with["url"], "wait": "interactive"})
	case "Page.reload":
		return call("browsingContext.reload", params{})
	case "Page.captureScreenshot":
		return call("browsingContext.captureScreenshot", params{})
	case "Emulation.setDeviceMetricsOverride":
		return call("browsingContext.setViewport", params{"viewport": params{"width": with["width"], "height": with["height"]}})
	case "Emulation.setEmulatedMedia": // BiDi cannot change what the system prefers, so this is the console's own switch
		return f.evaluate(fmt.Sprintf(`document.documentElement.dataset.theme = %t ? "dark" : ""`, strings.Contains(quote(with), "dark")), nil)
	case "Accessibility.getFullAXTree": // only Chromium checks the names of controls
		return nil
	case "Input.insertText":
		return f.evaluate(`document.execCommand("insertText", false, `+quote(with["text"])+`)`, nil)
	case "Input.dispatchKeyEvent":
		return act("key", keyActions(with)...)
	case "Input.dispatchMouseEvent":
		actions := []params{{"type": "pointerMove", "x": with["x"], "y": with["y"]}}
		if kind := map[any]string{"mousePressed": "pointerDown", "mouseReleased": "pointerUp"}[with["type"]]; kind != "" {
			actions = append(actions, params{"type": kind, "button": 0})
		}
		return act("pointer", actions...)
	}
	return errors.New("Firefox has no such command")
}

// keyActions presses or releases a key, with its modifiers first.
func keyActions(event params) (actions []params) {
	held, _ := event["modifiers"].(int)
	for name, bit := range modifierBits {
		if held&bit != 0 {
			actions = append(actions, params{"type": event["type"], "value": webDriverKeys[name]})
		}
	}
	key := fmt.Sprint(event["key"])
	if code := webDriverKeys[key]; code != "" {
		key = code
	}
	return append(actions, params{"type": event["type"], "value": key})
}

// remoteValue is a value of the page as BiDi sends it.
type remoteValue struct {
	Type, SharedID string
	Value          json.RawMessage
}

func (f *firefoxTab) run(expression string) (remoteValue, error) {
	var response struct {
		Result           remoteValue
		ExceptionDetails *struct{ Text string }
	}
	err := firefox.call("script.evaluate", params{"expression": expression, "target": params{"context": f.id}, "awaitPromise": true}, &response)
	if response.ExceptionDetails != nil {
		err = errors.New(response.ExceptionDetails.Text)
	}
	return response.Result, err
}

// evaluate decodes the value of an expression into the field Result.Value of result, which may be nil.
func (f *firefoxTab) evaluate(expression string, result any) error {
	value, err := f.run(expression)
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal([]byte(quote(params{"result": params{"value": value.plain()}})), result)
}

// plain returns v as JSON would have it.
func (v remoteValue) plain() any {
	switch v.Type { // the browser's messages are well-formed
	case "array":
		var items []remoteValue
		_ = json.Unmarshal(v.Value, &items)
		list := []any{}
		for _, item := range items {
			list = append(list, item.plain())
		}
		return list
	case "object":
		var pairs [][2]json.RawMessage
		_ = json.Unmarshal(v.Value, &pairs)
		object := params{}
		for _, pair := range pairs {
			var name string
			var field remoteValue
			_, _ = json.Unmarshal(pair[0], &name), json.Unmarshal(pair[1], &field)
			object[name] = field.plain()
		}
		return object
	}
	return v.Value
}

// chooseFile gives a file to the input that has asked for one.
func (f *firefoxTab) chooseFile(file string) error {
	input, err := f.run("window.chooser")
	if err != nil || input.SharedID == "" {
		return errors.Join(err, errors.New("the page asks for no file"))
	}
	if err := f.evaluate("window.chooser = null", nil); err != nil {
		return err
	}
	return firefox.call("input.setFiles", params{"context": f.id, "element": params{"sharedId": input.SharedID}, "files": []string{file}}, nil)
}
