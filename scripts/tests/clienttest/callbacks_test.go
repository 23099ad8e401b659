//go:build e2e && linux

package clienttest

import (
	"fmt"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// "fatal" makes a driver throw what its language's usual catch misses, such as a stack overflow in Java.
func TestE2EFatalErrorsOfCallbacks(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := startProgram(t, l)
		p.do("open", args{"endpoints": s.urls(), "failing": "fatal"}).ok()

		p.do("push", args{"name": p.name, "value": "fatal"}).ok()
		worker := p.do("work", args{"name": p.name, "max_tries": 2}).want("fatal 1")
		p.reported("Other")
		worker.want("fatal 2")
		p.reported("Other")
		p.do("push", args{"name": p.name, "value": "good"}).ok()
		worker.want("good 1")

		s.put(t, "/"+p.name+"/version", "0")
		settings := p.do("settings", args{"key": "/" + p.name, "failing": "fatal"}).ok()
		for version := 1; version <= 2; version++ {
			s.put(t, "/"+p.name+"/version", fmt.Sprint(version))
			settings.want(args{"version": fmt.Sprint(version)})
			p.reported("Other")
		}
	})
}
