//go:build e2e && linux

package clienttest

import (
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The response arrives in time, but the program does not run until its timeout has passed. That is no fault of the member.
func TestE2EPausedProgramReadsItsResponse(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	s.put(t, "/k", "v")
	inParallel(t, func(t *testing.T, l drivers.Language) {
		const timeout = 4
		front := newProxy(t, s.last().Client)
		p := startProgram(t, l)
		p.do("open", args{"endpoints": []string{front.URL}, "timeout": timeout}).ok()
		caught, deliver := front.delay("GET", "/v2/keys/k")
		read := p.do("get", args{"key": "/k"})
		await(t, caught)
		p.pause()
		deliver()
		s.outlast(t, timeout)
		p.resume()
		read.want("v")
	})
}
