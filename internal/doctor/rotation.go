package doctor

import (
	"cmp"
	"fmt"
	"slices"
)

// keyState is what a member's metrics tell of its cluster key. The CAs have the id and the generation in their names.
type keyState struct {
	id         string // random; "" if the member has no key, or has not responded
	generation int
	trusted    int // the number of generations: two during a rotation
}

func (m *Member) keyState() (k keyState) {
	for _, c := range certificatesOf(m.metricsText) {
		var id string
		var generation int
		if _, err := fmt.Sscanf(c.Subject, "CN=witan peer CA %s generation %d", &id, &generation); err != nil || c.Kind == "intermediate" {
			continue
		}
		if k.trusted++; generation > k.generation {
			k.id, k.generation = id, generation
		}
	}
	return k
}

// checkRotation names the next step in a rotation of the cluster key. A member that has finished rejects every
// other key, so finishing is advised only when all members are known to have the same key.
func (f *Findings) checkRotation(members []*Member) {
	keys, holders := map[*Member]keyState{}, map[string]int{}
	for _, m := range members {
		keys[m] = m.keyState()
		holders[keys[m].id]++
	}
	if holders[""] == len(members) {
		return
	}
	// The key to keep is the newest. Among those it is a key that is finished, or else the most common.
	source := slices.MaxFunc(members, func(m, n *Member) int {
		a, b := keys[m], keys[n]
		return cmp.Or(a.generation-b.generation, b.trusted-a.trusted, holders[a.id]-holders[b.id])
	})
	var unknown, lacking, different, rotating []*Member
	for _, m := range members {
		switch k := keys[m]; {
		case m.State == StateUnstarted:
		case k.id == "":
			unknown = append(unknown, m)
		case k.generation < keys[source].generation:
			lacking = append(lacking, m)
		case k.id != keys[source].id:
			different = append(different, m)
		case k.trusted > 1:
			rotating = append(rotating, m)
		}
	}
	copyKey := "Copy the cluster.key of " + source.label() + " to all other members"
	const restart = ". If a member logs that it rejects the file, restart that member."
	switch stillWorks := "the previous cluster key still works at " + labels(rotating); {
	case different != nil:
		f.add(Problem, "the members have different new cluster keys: the key at "+labels(different)+" is not the key at "+source.label(),
			"Do not finish the rotation, which would split the cluster. "+copyKey+restart+" Use only the new-ca.crt and the certificates that were made with that cluster key.")
	case lacking != nil:
		f.add(Warning, "the new cluster key is missing at "+labels(lacking), copyKey+restart)
	case rotating == nil:
	case keys[source].trusted == 1:
		f.add(Warning, stillWorks, copyKey+".")
	case unknown != nil:
		f.add(Warning, stillWorks+", and the key at "+labels(unknown)+" is unknown", copyKey+". Continue the rotation only when all members respond.")
	default:
		f.add(Warning, stillWorks, `All members have the same new key. Go on with step 3 of "Replacing the key" in docs/security.md.`)
	}
}
