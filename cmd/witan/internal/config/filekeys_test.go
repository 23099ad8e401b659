package config

import (
	"fmt"
	"strings"
	"testing"
)

// etcdKeys returns the keys of etcd's file by the releases that read them, from the JSON tags of
// embed.Config and etcdmain. KEY=VALUE has a value that is not the default; a bare KEY takes 7000000000,
// which is a number and a time. A dot leads into a block.
func etcdKeys() map[string]string {
	security := func(keys string) (both string) {
		for key := range strings.FieldsSeq(keys) {
			both += " client-transport-security." + key + " peer-transport-security." + key
		}
		return both
	}
	return map[string]string{
		"3.4 3.5 3.6 3.7": `name=a data-dir=a wal-dir=a snapshot-count max-snapshots max-wals heartbeat-interval=50 election-timeout=2000
			initial-election-tick-advance=true backend-batch-interval backend-batch-limit quota-backend-bytes max-txn-ops
			max-request-bytes=2000000 max-concurrent-streams=9 cipher-suites=[TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]
			tls-min-version=TLS1.3 tls-max-version=TLS1.3 initial-cluster-state=existing discovery-srv=a discovery-srv-name=a
			initial-cluster=default=http://h:1 initial-cluster-token=a strict-reconfig-check=false auto-compaction-mode=revision
			auto-compaction-retention="8" grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout pre-vote=true
			auth-token=jwt bcrypt-cost=5 auth-token-ttl force-new-cluster=true enable-pprof=true metrics=extensive logger=zap
			log-level=warn log-outputs=[a,b] enable-grpc-gateway=false unsafe-no-fsync=true cors=http://h host-whitelist=h
			listen-metrics-urls=http://h:1 listen-peer-urls=http://h:1 listen-client-urls=http://h:1 listen-client-http-urls=http://h:1
			initial-advertise-peer-urls=http://h:1 advertise-client-urls=http://h:1` +
			security("cert-file=a key-file=a client-cert-auth=true trusted-ca-file=a auto-tls=true"),
		"3.4": `experimental-backend-bbolt-freelist-type=map debug=true log-output=[a] log-package-levels=a=DEBUG`,
		"3.4 3.5": `enable-v2=false experimental-enable-v2v3=/a proxy="on" discovery-fallback=exit proxy-failure-wait proxy-refresh-interval
			proxy-dial-timeout proxy-write-timeout proxy-read-timeout`,
		"3.4 3.5 3.6": `discovery=http://h:1/a discovery-proxy=http://h:1 experimental-initial-corrupt-check=true experimental-corrupt-check-time
			experimental-enable-lease-checkpoint=true experimental-enable-lease-checkpoint-persist=true experimental-compaction-batch-limit
			experimental-watch-progress-notify-interval experimental-warning-apply-duration`,
		"3.5 3.6": `experimental-snapshot-catch-up-entries experimental-compact-hash-check-enabled=true experimental-compact-hash-check-time
			experimental-compaction-sleep-interval experimental-bootstrap-defrag-threshold-megabytes experimental-enable-distributed-tracing=true
			experimental-distributed-tracing-address=h:1 experimental-distributed-tracing-service-name=a
			experimental-distributed-tracing-instance-id=a experimental-distributed-tracing-sampling-rate experimental-downgrade-check-time
			experimental-memory-mlock=true experimental-txn-mode-write-with-shared-buffer=true experimental-stop-grpc-service-on-defrag=true`,
		"3.5 3.6 3.7": `backend-bbolt-freelist-type=map self-signed-cert-validity=2 socket-options.reuse-port=true socket-options.reuse-address=true
			enable-log-rotation=true log-rotation-config-json='{"maxsize":1}' v2-deprecation=gone` +
			security("client-cert-file=a client-key-file=a allowed-cn=[a,b] allowed-hostname=[a,b]"),
		"3.6": `experimental-warning-unary-request-duration experimental-peer-skip-client-san-verification=true`,
		"3.6 3.7": `snapshot-catchup-entries grpc-additional-server-options=[null] corrupt-check-time compact-hash-check-time compaction-batch-limit
			compaction-sleep-interval watch-progress-notify-interval warning-apply-duration bootstrap-defrag-threshold-megabytes
			warning-unary-request-duration max-learners enable-distributed-tracing=true distributed-tracing-address=h:1
			distributed-tracing-service-name=a distributed-tracing-instance-id=a distributed-tracing-sampling-rate log-format=console
			downgrade-check-time memory-mlock=true feature-gates=InitialCorruptCheck=true peer-transport-security.skip-client-san-verification=true
			discovery-config.token=a discovery-config.client.endpoints=[h:1,h:2] discovery-config.client.request-timeout
			discovery-config.client.dial-timeout discovery-config.client.keepalive-time discovery-config.client.keepalive-timeout
			discovery-config.client.max-request-bytes discovery-config.client.max-recv-bytes discovery-config.client.secure.cert=a
			discovery-config.client.secure.key=a discovery-config.client.secure.cacert=a discovery-config.client.secure.server-name=a
			discovery-config.client.secure.insecure-transport=true discovery-config.client.secure.insecure-skip-tls-verify=true
			discovery-config.client.auth.username=a discovery-config.client.auth.password=a discovery-config.client.auth.token=a`,
	}
}

// Each key sets exactly one flag, and an ignored flag has a reason.
func TestKeysOfEtcd(t *testing.T) {
	t.Chdir(t.TempDir())
	for releases, keys := range etcdKeys() {
		for entry := range strings.FieldsSeq(keys) {
			path, value, hasValue := strings.Cut(entry, "=")
			if !hasValue {
				value = "7000000000"
			}
			text := fmt.Sprintf("{%s: %s%s}", strings.ReplaceAll(path, ".", ": {"), value, strings.Repeat("}", strings.Count(path, ".")))
			writeFile(t, text)
			p := newParser(new(Config))
			if warnings, err := p.applyFile("witan.yml"); err != nil || len(warnings) > 0 || len(p.sources) != 1 {
				t.Errorf("etcd %s: %s sets %v; warnings %q, error %v", releases, text, p.sources, warnings, err)
			}
			if warnings := p.ignoredWarnings(); len(warnings) > 0 && !strings.Contains(warnings[0], "has no effect: ") {
				t.Errorf("etcd %s: %s: no reason in %q", releases, text, warnings)
			}
		}
	}
}

// startsLike checks that settings are valid, equal those of the flags in like, and cause warnings that
// contain the given texts, in their order.
func startsLike(t *testing.T, args, env []string, like string, want ...string) {
	t.Helper()
	c, warnings := parse(t, args, env)
	other, _ := parse(t, strings.Fields(like), nil)
	if diff := sameSettings(other, c); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if err, startErr := c.Validate(), c.ValidateStart(); err != nil || startErr != nil {
		t.Errorf("%v; %v", err, startErr)
	}
	ok := len(warnings) == len(want)
	for i := 0; ok && i < len(want); i++ {
		ok = strings.Contains(warnings[i], want[i])
	}
	if !ok {
		t.Errorf("warnings %q, want %q", warnings, want)
	}
}

func TestFilesThatEtcdStartsWith(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct {
		name, content, like string
		warnings            []string
	}{
		{
			"times", "grpc-keepalive-interval: 5000000000\ngrpc-keepalive-timeout: 5e9\ngrpc-keepalive-min-time: 1s\nwarning-apply-duration: 100000000\nauth-token-ttl: 6e2",
			"--grpc-keepalive-interval=5s --grpc-keepalive-timeout=5s --grpc-keepalive-min-time=1s --auth-token-ttl=600", nil,
		},
		{"seconds by mistake", "grpc-keepalive-timeout: 20", "--grpc-keepalive-timeout=20ns", []string{"witan.yml:1: grpc-keepalive-timeout is 20ns, because"}},
		{"case", "Name: a\nPEER-Transport-Security: {Allowed-CN: [b]}\nlog-level: WARN", "--name=a --peer-cert-allowed-cn=b --log-level=warn", nil},
		{"two cases", "name: a\nNAME: b", "--name=a", []string{`witan.yml:2: "NAME" has no effect, because line 1 sets it too`}},
		{"twice", "name: a\nname: b\ndata-dir: c\ndata-dir:", "--name=b", []string{`:1: "name" has no effect, because line 2`, `:3: "data-dir"`}},
		{"a block twice", "peer-transport-security: {allowed-cn: [a]}\npeer-transport-security: {}", "", []string{`:1: "peer-transport-security" has no effect`}},
		{"a block and a flag", "peer-transport-security: {allowed-cn: [a]}\npeer-cert-allowed-cn: b", "--peer-cert-allowed-cn=a", []string{`:2: "peer-cert-allowed-cn" has no`}},
		{
			"both names", "experimental-watch-progress-notify-interval: 5000000000\nwatch-progress-notify-interval: 1s",
			"--watch-progress-notify-interval=1s", []string{"because line 2 sets it too"},
		},
		{"unknown", "log-levl: warn\nshards: {a: [3]}\n\"experimental-\\e\": 1\nsocket-options: {reuseport: true}", "", []string{
			`witan.yml:1: no setting is called "log-levl", so it has no effect; did you mean log-level?`,
			`witan.yml:2: no setting is called "shards"`, `"experimental-\x1b"`,
			`witan.yml:4: no setting of socket-options is called "reuseport", so it has no effect; did you mean reuse-port?`,
		}},
		{"not for files", "version: 3\nconfig-file: x\nCORS: {a: {}}", "", []string{":1: version has no effect in a file", ":2: config-file has", ":3: CORS has"}},
		{"a block for an ignored flag", "feature-gates: {A: true}", "", []string{"witan has no feature gates"}},
		{"empty texts", "name: ''\nlisten-client-urls: ''\ninitial-cluster-state: ''\nproxy: ''\nlog-level: ''\ndiscovery-fallback: ''", "", nil},
		{"an empty document", "name: a\n---\n", "--name=a", nil},
		{"an empty mapping as the second document", "name: a\n--- {}\n--- # the end\n", "--name=a", nil},
		{
			"fields without a tag", "ListenPeerUrls: [{Scheme: http, Host: 'h:1', User: null}]\nPeerTLSInfo: {AllowedCN: a}\nPeerAutoTLS: true",
			"--listen-peer-urls=http://h:1 --peer-cert-allowed-cn=a", []string{`no setting is called "PeerAutoTLS"`},
		},
		{"names of clients", "client-transport-security: {allowed-cn: [a, b]}", "--client-cert-allowed-cn=a,b", nil},
		{"nothing to advertise", "listen-client-urls: http://h:1", "--listen-client-urls=http://h:1", []string{"clients are told http://localhost:2379"}},
		{"the default cluster and discovery", "initial-cluster: default=http://localhost:2380\ndiscovery-srv: h", "--discovery-srv=h", nil},
		{
			"k3s and RKE2", `
advertise-client-urls: https://10.0.0.1:2379
client-transport-security: {cert-file: s.crt, client-cert-auth: true, key-file: s.key, trusted-ca-file: s-ca.crt}
data-dir: db/etcd
election-timeout: 5000
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
heartbeat-interval: 500
initial-advertise-peer-urls: https://10.0.0.1:2380
initial-cluster: n-1=https://10.0.0.1:2380
initial-cluster-state: new
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://10.0.0.1:2379
listen-metrics-urls: http://127.0.0.1:2381
listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.1:2380
log-outputs:
- stderr
logger: zap
name: n-1
peer-transport-security: {cert-file: p.crt, client-cert-auth: true, key-file: p.key, trusted-ca-file: p-ca.crt}
snapshot-count: 10000
socket-options: {reuse-address: true, reuse-port: true}`,
			`--advertise-client-urls=https://10.0.0.1:2379 --cert-file=s.crt --client-cert-auth --key-file=s.key --trusted-ca-file=s-ca.crt
			--data-dir=db/etcd --election-timeout=5000 --watch-progress-notify-interval=5s --heartbeat-interval=500 --name=n-1
			--initial-advertise-peer-urls=https://10.0.0.1:2380 --listen-client-http-urls=https://127.0.0.1:2382
			--listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379 --listen-metrics-urls=http://127.0.0.1:2381
			--listen-peer-urls=https://127.0.0.1:2380,https://10.0.0.1:2380
			--peer-cert-file=p.crt --peer-client-cert-auth --peer-key-file=p.key --peer-trusted-ca-file=p-ca.crt`,
			[]string{"socket-reuse-address", "socket-reuse-port"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			writeFile(t, tt.content)
			var role string
			if strings.Contains(tt.like, "allowed-cn") { // a member would need https for it
				role = " --proxy=on"
			}
			startsLike(t, strings.Fields("--config-file=witan.yml"+role), nil, tt.like+role, tt.warnings...)
		})
	}
}

func TestPrecedenceHoldsForAliases(t *testing.T) {
	t.Chdir(t.TempDir())
	const like = "--watch-progress-notify-interval=1s"
	writeFile(t, "experimental-watch-progress-notify-interval: 5000000000")
	startsLike(t, []string{"--config-file=witan.yml", like}, nil, like)
	startsLike(t, []string{"--experimental-" + like[2:]}, []string{"ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL=2s"}, like)
}
