//go:build e2e

package console_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// resize sets the size of the window in CSS pixels.
func (p *page) resize(width, height int) {
	p.t.Helper()
	p.width, p.height = width, height
	p.cdp("Emulation.setDeviceMetricsOverride", params{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false}, nil)
}

// colorScheme sets what the system prefers: "light" or "dark".
func (p *page) colorScheme(scheme string) {
	p.t.Helper()
	p.scheme = scheme
	p.cdp("Emulation.setEmulatedMedia", params{"features": []params{
		{"name": "prefers-color-scheme", "value": scheme}, {"name": "prefers-reduced-motion", "value": "reduce"},
	}}, nil)
}

// needName has the roles that a screen reader cannot announce without a name.
var needName = strings.Fields("button link textbox searchbox combobox listbox checkbox radio switch slider spinbutton tab menuitem " +
	"option treeitem tree dialog alertdialog image progressbar meter DisclosureTriangle")

// unnamed returns the controls that have no name in Chromium's accessibility tree.
func (p *page) unnamed() (faults []string) {
	p.t.Helper()
	var tree struct {
		Nodes []struct {
			Ignored          bool
			Role, Name       struct{ Value string }
			BackendDOMNodeID int64
		}
	}
	p.cdp("Accessibility.getFullAXTree", params{}, &tree)
	for _, node := range tree.Nodes {
		if !node.Ignored && slices.Contains(needName, node.Role.Value) && strings.TrimSpace(node.Name.Value) == "" {
			var element struct{ OuterHTML string }
			_ = p.try("DOM.getOuterHTML", params{"backendNodeId": node.BackendDOMNodeID}, &element) // it may be gone
			faults = append(faults, "a "+node.Role.Value+" has no name: "+element.OuterHTML[:min(len(element.OuterHTML), 200)])
		}
	}
	return faults
}

// illegible returns the texts with less contrast than WCAG's level AA asks for, and what is wider than the window.
func (p *page) illegible() (faults []string) {
	p.t.Helper()
	p.eval("tester.audit()", &faults)
	return faults
}

// audit fails the test if the page, as it is now, has unnamed controls or is illegible.
func (p *page) audit() {
	p.t.Helper()
	for _, fault := range append(p.unnamed(), p.illegible()...) {
		p.t.Errorf("%s, %d px wide: %s", p.scheme, p.width, fault)
	}
}

// shot audits the page in both themes and on a phone. If $CONSOLE_SHOTS is a directory, it gets
// NAME-light.png, NAME-dark.png and NAME-phone.png.
func (p *page) shot(name string) {
	p.t.Helper()
	width, height, scheme := p.width, p.height, p.scheme
	for _, look := range []struct {
		name, scheme  string
		width, height int
	}{{"light", "light", width, height}, {"dark", "dark", width, height}, {"phone", "light", 390, 844}} {
		p.resize(look.width, look.height)
		p.colorScheme(look.scheme)
		p.audit()
		if dir := os.Getenv("CONSOLE_SHOTS"); dir != "" {
			var picture struct{ Data []byte }
			p.cdp("Page.captureScreenshot", params{}, &picture)
			if err := os.WriteFile(filepath.Join(dir, name+"-"+look.name+".png"), picture.Data, 0o644); err != nil {
				p.t.Fatal(err)
			}
		}
	}
	p.resize(width, height)
	p.colorScheme(scheme)
}
