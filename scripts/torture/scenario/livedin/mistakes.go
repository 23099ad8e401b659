package livedin

import (
	"context"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const twoClusters = `the endpoints belong to 2 different clusters.*\t.*back up the others. Stop their members, move their data directories aside, and start them with a --join`

// startAlone starts a member without --join, which would keep it from serving as a second cluster.
func startAlone(i int) step { return all(configure(i, "--join", ""), start(i)) }

// rejoin follows the advice of twoClusters.
func rejoin(i int) step {
	return all(
		sh(fmt.Sprintf(`WITANCTL_ENDPOINTS=$M%d witanctl backup other.wbk`, i)),
		stop(i), sh(fmt.Sprintf(`mv m%d.data aside`, i)), configure(i), start(i),
	)
}

// initAgain is a playbook that runs on a reinstalled m0.
func initAgain(ctx context.Context, s *site) error {
	return sh(`rm -r m0.data`, `witan init --from . `+words(place(s.cluster.Members[0])))(ctx, s)
}

// runPlainService leaves m2 with the data of a member that has run alone, without a key.
func runPlainService(ctx context.Context, s *site) error {
	m, plain := s.cluster.Members[2], strings.NewReplacer("https:", "http:").Replace
	return sh(`rm -r m2.data`,
		`witan `+plain(words(place(m)))+` >plain.log 2>&1 & trap 'kill $!; wait' EXIT`,
		`witan health --wait 1m --endpoints `+plain(m.Client),
	)(ctx, s)
}

// move restarts a member at another peer URL, and does not tell the cluster.
func move(i int) step {
	return all(stop(i), each("change the address of", []int{i}, func(s *site, m *procs.Member) error { return s.cluster.Move(m) }), start(i))
}

// The steps of a rotation. cluster.key is the operator's copy.
var (
	rotateKey = sh(`witan rotate-key --cluster-key cluster.key`, `cp cluster.key m0.key; cp cluster.key m1.key`)
	copyKey   = sh(`cp m0.key m1.key; cp m0.key m2.key`)

	// finishRotation forgets to copy the key until doctor says so.
	finishRotation = all(
		doctorFinds(`the previous cluster key still works.*\tAll members have the same new key. Go on with step 3`),
		sh(`cp new-ca.crt ca.crt`, `witan rotate-key --cluster-key cluster.key --finish`, `cp cluster.key m0.key`),
		doctorFinds(`the previous cluster key still works.*\tCopy the cluster.key of m0 to all other members`),
		copyKey,
	)
)
