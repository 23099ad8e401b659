package livedin

// The three reasons of README.md, beside the application.
var (
	curlIsEnough = sh(
		`curl $M0/v2/keys/app/message -XPUT -d value=Hello`,
		`test "$(curl "$M0/v2/keys/app/message?raw=true")" = Hello`,
		`lock=$(curl -X POST "$M1/v2/locks/nightly?ttl=60&wait=true" | jq -er .id)`,
		`curl -X DELETE $M1/v2/locks/nightly/$lock`,
		`curl $M2/v2/queues/mail/jobs -d ops@example.com`,
		`claim=$(curl -X POST "$M0/v2/queues/mail/claims?wait=true")`,
		`echo "$claim" | jq -e '.value == "ops@example.com"'`,
		`curl -X DELETE $M0/v2/queues/mail/claims/$(echo "$claim" | jq -r .id) | jq -e '.state == "done"'`,
		`curl $M1/v2/services/web | grep 192.0.2.5:8080`,
	)

	mistakesCanBeUndone = all(
		undo("witanctl", "rm --recursive /app"),
		undo("witanctl v3", "del --prefix /app/"),
		sh(`witanctl tree /app/settings >settings`, `date +%FT%T.%N%:z >before`, `witanctl rm --recursive /app`),
		eventually(`witan replay --from backups --at $(cat before) --to then.wbk`), // when the archive has got so far
		sh(`witanctl restore --yes then.wbk /app`+statusMayStay, `witanctl tree /app/settings | diff settings -`),
	)

	tellsWhatIsWrong = all(
		sh(`witanctl du | head -n 1 | grep /devices/`, `witanctl top | grep 'app.*/queues/orders/'`),
		doctorIsContent,
	)
)

// statusMayStay accepts that a command leaves the key which the application has written meanwhile, if it names the key.
const statusMayStay = ` 2>errors || grep /app/status errors || { cat errors; false; }`

func undo(witanctl, mistake string) step {
	return sh(
		witanctl+` tree /app/settings >settings; grep option-0 settings`,
		`sleep 1; before=$(date '+%F %T')`,
		witanctl+" "+mistake,
		`sleep 2`, // the status key is back
		witanctl+` rollback --yes /app "$before"`+statusMayStay,
		witanctl+` tree /app/settings | diff settings -`,
	)
}
