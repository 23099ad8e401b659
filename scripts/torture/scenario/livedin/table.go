package livedin

import (
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
)

// Rows is the test of the checks. Each shipped alert has a row.
var Rows = []Row{
	// Nothing is wrong, and no check may say otherwise.
	{Name: "three-reasons", steps: []step{curlIsEnough, mistakesCanBeUndone, tellsWhatIsWrong}},
	{Name: "ordinary-day", steps: []step{staysQuiet}},
	{Name: "rolling-restart", steps: []step{
		restart(0), doctorIsContent, restart(1), doctorIsContent, restart(2), doctorIsContent, staysQuiet,
	}},
	{Name: "new-addresses", steps: []step{move(2), awaitDoctor, move(1), awaitDoctor, move(0), awaitDoctor, staysQuiet}},

	// Something is wrong, and the checks must say what.
	{
		Name:    "member-down",
		steps:   []step{kill(2)},
		alerts:  []string{"WitanMemberDown", "WitanPeerUnreachable"},
		finding: `m2.* cannot be reached`,
		cure:    []step{start(2)},
	},
	{
		Name: "quorum-lost", needs: gateway,
		steps:   []step{kill(1, 2)},
		alerts:  []string{"WitanNoLeader", "WitanRequestsFailing", "WitanV3CallsFailing", "WitanGatewayWithoutMembers"},
		finding: `there is no quorum.*\tStart the others`,
		cure:    []step{start(1, 2), restart(0)}, // or m0 would report the gap in its archive for an hour
	},
	{
		Name:   "starts-alone",
		steps:  []step{kill(0, 1, 2), spawn(0)},
		alerts: []string{"WitanMemberNotStarted"},
		cure:   []step{start(1, 2)},
	},
	{
		Name:    "crash-loop",
		steps:   slices.Repeat([]step{kill(2), start(2)}, 4),
		alerts:  []string{"WitanMemberRestarting"},
		finding: `m2 keeps restarting: 4 times`,
		cure:    []step{rejoin(2)}, // or doctor would report it for ten minutes
	},
	{
		Name: "firewall", needs: proxies,
		steps:   []step{linksOfM2(links.Rule{Drop: true})},
		alerts:  []string{"WitanPeerUnreachable", "WitanReplicaBehind"},
		finding: `m2.* is not ready.*\t.*peer URLs`,
		cure:    []step{endFault},
	},
	{
		Name: "slow-network", needs: proxies,
		steps:   []step{configure(2, "--leader-priority", "-1"), restart(2), linksOfM2(links.Rule{Delay: 600 * time.Millisecond})},
		alerts:  []string{"WitanSlowWrites"},
		finding: `m2 is not ready: it has a leader, but is too slow.*\t.*its network`,
		cure:    []step{endFault},
	},
	{
		Name:   "starved-leaders",
		steps:  []step{starveLeaders},
		alerts: []string{"WitanFrequentLeaderChanges"},
		cure:   []step{endFault},
	},
	{
		Name: "slow-disk", needs: dataDisk,
		steps:   []step{slowDisk(150 * time.Millisecond)},
		alerts:  []string{"WitanSlowDisk"},
		finding: `m2.* ms to sync a write`,
		cure:    []step{endFault},
	},
	{
		Name: "full-disk", needs: dataDisk,
		steps:   []step{fillDisk(150)},
		alerts:  []string{"WitanDiskLow", "WitanReadOnly"},
		finding: `m2.* its disk is nearly full\tFree some space`,
		cure:    []step{endFault},
	},
	{
		Name: "quota", flags: []string{"--quota-backend-bytes", "4000000"},
		steps:   []step{sh(`for i in $(seq 50); do head -c 100000 /dev/zero | curl -X PUT --data-binary @- $M0/v3/keys/big/$i || break; done`)},
		alerts:  []string{"WitanNoSpace", "WitanQuotaLow"},
		finding: `NOSPACE`,
		cure:    []step{sh(`witanctl du | grep big/`, `witanctl v3 del --prefix big/`)},
	},
	{
		Name:    "corrupt-alarm",
		steps:   []step{sh(`curl $M0/v3/maintenance/alarm -d '{"action":"ACTIVATE","alarm":"CORRUPT","memberID":1}'`)},
		alerts:  []string{"WitanCorruptAlarm"},
		finding: `CORRUPT\t.*: (witanctl .*)`,
		cure:    []step{followAdvice},
	},
	{
		Name: "majority-set-back",
		steps: []step{
			kill(0, 1, 2), sh(`mkdir old; cp -a m0.data m1.data old`), start(0, 1, 2), sh(`curl $M2/v2/keys/lost -X PUT`),
			kill(0, 1, 2), sh(`rm -r m0.data m1.data; mv old/* .`), start(0, 1), sh(`curl -X PUT "$M0/v2/keys/other/[1-200]"`),
			spawn(2), exits(2),
		},
		alerts:  []string{"WitanDataDiffers"},
		finding: `has found different data on m2`,
		cure:    []step{sh(`mv m2.data m2.kept`), start(2)},
	},
	{
		Name:    "leaked-connections",
		steps:   []step{leakConnections},
		alerts:  []string{"WitanFileDescriptorsLow"},
		finding: `m2.* file descriptors\tRaise its limit`,
		cure:    []step{restart(2)},
	},
	{
		Name: "old-certificate",
		steps: []step{
			sh(`witan cert own --cluster-key cluster.key --tls-san 127.0.0.1 --days 1`),
			useOwnCertificate(0), useOwnCertificate(1), useOwnCertificate(2),
		},
		alerts:  []string{"WitanCertificateExpiresSoon"},
		finding: `m2.* expires at.*\tReplace its file; no restart is needed`,
		cure:    []step{sh(`rm own.crt own.key`, `witan cert own --cluster-key cluster.key --tls-san 127.0.0.1`)},
	},
	{
		Name:    "half-copied-key",
		steps:   []step{sh(`head -c 500 cluster.key >m2.key`)},
		alerts:  []string{"WitanTLSReloadFailed"},
		finding: `m2.* cannot use a changed TLS file.*\t.*Repair the file`,
		cure:    []step{sh(`cp cluster.key m2.key`)},
	},
	{
		Name: "full-backup-disk", needs: backupDisk, flags: []string{"--backup-interval", "20s"},
		steps:   []step{fillDisk(0)},
		alerts:  []string{"WitanArchiveBehind", "WitanNoRecentBackup"},
		finding: `its uploads fail\t.*Check the space`,
		cure:    []step{endFault},
	},
	{
		Name:    "truncated-backup",
		steps:   []step{eventually(`truncate --no-create --size 100 backups/m0-*.wbk && ls backups/m0-*.wbk`)},
		alerts:  []string{"WitanBackupLost"},
		finding: `the newest backup of m0.* is cut short`,
		cure:    []step{sh(`rm backups/m0-*.wbk`), restart(0)},
	},
	{
		Name: "undeletable-backup", flags: []string{"--backup-interval", "10s", "--backup-keep", "1"},
		steps:   []step{protectBackups},
		alerts:  []string{"WitanRetentionFailing"},
		finding: `cannot remove old backups`,
		cure:    []step{endFault},
	},
	{
		Name:   "dead-service",
		steps:  []step{sh(`curl -X PUT "$M0/v2/services/checkout/a?ttl=2" -d 192.0.2.99:80`)},
		alerts: []string{"WitanServiceDown"},
		cure:   []step{sh(`witanctl rmdir /services/checkout`)},
	},
	// A member reports the next two for an hour, or until it restarts.
	{
		Name:    "archive-gap",
		steps:   []step{pause(1, 40*time.Second)},
		alerts:  []string{"WitanArchiveGaps"},
		finding: `m1.* gap`,
		cure:    []step{restart(1)},
	},
	{
		Name:    "archive-removed",
		steps:   []step{sh(`mv backups/archive removed`)},
		alerts:  []string{"WitanArchiveFilesLost"},
		finding: `files of its archive have disappeared`,
		cure:    []step{eventually(`witan verify backups/archive`), restart(0), restart(1)},
	},

	// The operator has made a mistake, and doctor must lead out of it.
	{
		Name:    "init-again",
		steps:   []step{stop(0), initAgain, startAlone(0)},
		alerts:  []string{"WitanTwoClusters"},
		finding: twoClusters,
		cure:    []step{rejoin(0)},
	},
	{
		Name: "cloned-machine", needs: image,
		steps:   []step{stop(0, 2), sh(`rm -r m2.data; mv image m2.data`), startAlone(2), start(0)},
		finding: twoClusters,
		cure:    []step{rejoin(2)},
	},
	{
		Name:    "plain-service",
		steps:   []step{stop(2), runPlainService, spawn(2), exits(2)},
		finding: `m2 cannot be reached.*\t.*If it exits, its log says why.*move the directory aside and start it again`,
		cure:    []step{sh(`grep 'has never had a peer' m2.log`, `mv m2.data aside`), start(2)},
	},
	{
		Name: "unstored-address", needs: noKey,
		steps:   []step{move(2)},
		finding: `m2 advertises the peer URL.*\t.*?: (witanctl .*)`,
		cure:    []step{followAdvice},
	},
	{
		Name:    "swapped-disks",
		steps:   []step{stop(1, 2), sh(`mv m1.data was-m1; mv m2.data m1.data; mv was-m1 m2.data`), start(1, 2)},
		finding: `\tMembers have each other's addresses or data directories.*?: (witanctl .*)`,
		cure:    []step{followAdvice},
	},
	{
		Name:    "key-not-copied",
		steps:   []step{rotateKey},
		finding: `the new cluster key is missing at m2\tCopy the cluster.key of m[01] to all other members`,
		cure:    []step{copyKey, finishRotation},
	},
	{
		Name:    "different-keys",
		steps:   []step{rotateKey, sh(`mkdir other; cd other; cp ../m2.key .`, `witan rotate-key --cluster-key m2.key; cp m2.key ..`)},
		finding: `different new cluster keys.*\tDo not finish.* Copy the cluster.key of m[01] to all other members`,
		cure:    []step{copyKey, finishRotation},
	},
}
