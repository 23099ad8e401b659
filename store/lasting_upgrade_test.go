package store

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/changelist"
)

// The first format of the lasting versions does not say why a version is missing, so the cause is inferred.
func TestCausesOfGapsAfterAnUpgrade(t *testing.T) {
	each := func(count int, format string, c Command) (commands []Command) {
		for i := range count {
			c.Key = ParseKey(fmt.Sprintf(format, i))
			commands = append(commands, c)
		}
		return commands
	}
	session := Command{Op: OpSet, HasTTL: true}
	worker := Command{Op: OpSet, HasTTL: true, Dir: true}
	small := Command{Op: OpSet, Value: "v"}
	large := Command{Op: OpSet, Value: strings.Repeat("x", 2000)}
	remove := Command{Op: OpDelete, Recursive: true}
	type steps = [][]Command
	for name, test := range map[string]struct {
		steps steps
		want  changelist.Cause
	}{
		"many sessions":    {steps{each(200, "/app/s/%d", session)}, changelist.Expiring},
		"ended sessions":   {steps{each(200, "/app/%d", session), each(200, "/app/%d", remove)}, changelist.Expiring},
		"evicted sessions": {steps{each(2000, "/app/s/%d", session)}, changelist.Unkept},
		"workers":          {steps{each(3, "/app/%d", worker), each(3, "/app/%d/k", small)}, changelist.Unkept},
		"ended workers":    {steps{each(3, "/app/%d", worker), each(3, "/app/%d/k", small), each(3, "/app/%d", remove)}, changelist.Unkept},
		"evicted edits":    {steps{each(200, "/app/%d", large), each(200, "/app/%d", small)}, changelist.Lost},
		"evicted deletes":  {steps{each(200, "/app/%d", large), each(200, "/app/%d", remove)}, changelist.Lost},
		"large removal":    {steps{each(200, "/app/0/%d", large), each(1, "/app/%d", remove)}, changelist.Lost},
		"evicted edits beside sessions": {
			steps{each(200, "/app/%d", large), each(200, "/app/%d", small), each(200, "/app/s%d", session)}, changelist.Lost,
		},
	} {
		t.Run(name, func(t *testing.T) {
			const limit = 128 << 10
			s := openLasting(t, "", &LastingOptions{Age: month, Bytes: limit, Details: func() bool { return false }})
			then := setAll(t, s, "/app/name", "right", "wrong")
			for _, step := range test.steps {
				for _, c := range step {
					mustApply(t, s, c)
				}
			}
			for _, stage := range []string{"upgrade", "next restart"} {
				mustClose(t, s)
				s = openLasting(t, s.opt.Dir, &LastingOptions{Age: month, Bytes: limit})
				_, gaps, rejected := treeAt(s, ParseKey("/app"), then)
				worst := changelist.Expiring
				for _, g := range gaps {
					worst = max(worst, g.Cause)
				}
				if rejected != nil || len(gaps) == 0 || worst != test.want {
					t.Errorf("after the %s: got the gaps %v, %v, want the cause %s", stage, gaps, rejected, test.want)
				}
				setAll(t, s, "/other", stage) // stores the second format
			}
		})
	}
}

// Release 0.7.0 stored the cause Unkept for every key with a TTL when it converted the first format.
func TestConvertedGapsOfSessionsAreNoLoss(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month})
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/app/sessions"), Dir: true})
	then := setAll(t, s, "/app/name", "right", "wrong")
	for i := range 200 {
		path := fmt.Sprint("/app/sessions/", i)
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(path), HasTTL: true})
		s.keeper.log.Lose(path, path, s.Frontier())
	}
	mustClose(t, s)
	s = openLasting(t, s.opt.Dir, s.opt.Lasting)
	wantGaps(t, s, "/app", then, "[{/app/sessions expiring}]")
	s.shrinkVersions(10 << 10)
	_, gaps, rejected := treeAt(s, ParseKey("/app"), then)
	if rejected != nil || strings.Contains(fmt.Sprint(gaps), "lost") {
		t.Errorf("after an eviction: got the gaps %v, %v", gaps, rejected)
	}
}
