package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// addDown adds the services that have only instances that are down.
func (f *Findings) addDown(l service.Listing) {
	dead := slices.DeleteFunc(slices.Clone(l.Services), func(s service.Service) bool { return len(s.Instances) > 0 || len(s.Down) == 0 })
	dead, rest := firstFew(dead)
	for _, s := range dead {
		last := slices.MaxFunc(s.Down, func(a, b service.Down) int { return a.Since.Compare(b.Since) })
		f.add(Warning, fmt.Sprintf("all instances of the service %s are down (%d), the last for %s: %s",
			shell.Printable(s.Name), len(s.Down), timefmt.Age(time.Since(last.Since)), shell.Printable(last.Reason)),
			fmt.Sprintf("Run witanctl services %s for the reasons. If the service is retired, run witanctl rmdir %s.",
				shell.Quote(s.Name), shell.Quote(service.Dir+"/"+s.Name)))
	}
	if rest > 0 {
		f.add(Warning, fmt.Sprintf("%d more services have only instances that are down", rest), "Run witanctl services.")
	}
}

// addEmpty adds the services whose instances have all deregistered.
func (f *Findings) addEmpty(l service.Listing) {
	if l.HidesV3() { // the instances may be there
		return
	}
	empty := slices.DeleteFunc(slices.Clone(l.Services), func(s service.Service) bool { return len(s.Instances) > 0 || len(s.Down) > 0 || s.Retired })
	empty, rest := firstFew(empty)
	for _, s := range empty {
		f.add(Note, fmt.Sprintf("the service %s has no instance", shell.Printable(s.Name)),
			fmt.Sprintf("Start its instances, or the witanctl register that lists them. If the service is retired, run witanctl rmdir %s, or in v3, witanctl put %s yes.",
				shell.Quote(service.Dir+"/"+s.Name), shell.Quote(service.Dir+"/_retired/"+s.Name)))
	}
	if rest > 0 {
		f.add(Note, fmt.Sprintf("%d more services have no instance", rest), "Run witanctl services.")
	}
}

// addDrains adds each drained host, and the instances that serve on one.
func (f *Findings) addDrains(l service.Listing) {
	for _, d := range l.Drains {
		f.add(Note, "the host "+DescribeDrain(d), fmt.Sprintf("When its maintenance is over, run witanctl undrain %s.", shell.Quote(d.Host)))
	}
	evaders, rest := firstFew(Evaders(l))
	for _, text := range evaders {
		f.add(Warning, text, EvaderAdvice)
	}
	if rest > 0 {
		f.add(Warning, fmt.Sprintf("%d more instances get traffic on drained hosts", rest), "Run witanctl services.")
	}
}

// DescribeDrain returns a sentence, without its period, that begins with the host.
func DescribeDrain(d service.Drain) string {
	text := fmt.Sprintf("%s was drained %s ago", d.Host, timefmt.Age(time.Since(d.Since)))
	if d.User != "" {
		text += " by " + d.User
	}
	if d.Reason != "" {
		text += ": " + d.Reason
	}
	return shell.Printable(text)
}

// EvaderAdvice is the cure for the results of Evaders.
const EvaderAdvice = "Its program writes its key directly. Stop it, or run witanctl drain again if it is in v2."

// Evaders describes each instance that gets traffic although its host is drained.
func Evaders(l service.Listing) (texts []string) {
	for _, s := range l.Services {
		for _, in := range s.Instances {
			if l.EvadesDrain(in) {
				texts = append(texts, shell.Printable(fmt.Sprintf("the instance %s of the service %s gets traffic although its host is drained", in.Address, s.Name)))
			}
		}
	}
	return texts
}
