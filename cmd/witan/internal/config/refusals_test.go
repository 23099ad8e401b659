package config

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// startError returns what a start and --print-config fail with.
func startError(args, env string) error {
	c, _, err := ParseStart(strings.Fields(args), strings.Split(env, " "), 0)
	if err != nil {
		return err
	}
	return errors.Join(c.Validate(), c.ValidateStart())
}

const (
	httpsClients = " --listen-client-urls=https://h:1 --advertise-client-urls=https://h:1 "
	httpsPeers   = " --listen-peer-urls=https://h:2 --initial-advertise-peer-urls=https://h:2 "
	clientFiles  = " --cert-file=c --key-file=k "
	peerFiles    = " --peer-cert-file=c --peer-key-file=k "
)

func TestUnprotectedSettingsAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct{ args, env, file, want string }{
		{args: clientFiles + "--client-cert-auth --trusted-ca-file=ca", want: "--client-cert-auth and --trusted-ca-file cannot be enforced, because --listen-client-urls has no https"},
		{args: "--trusted-ca-file=ca", want: "--trusted-ca-file cannot"},
		{args: "--trusted-ca-file=ca --discovery=http://d:1/x", want: "--trusted-ca-file cannot"},
		{args: "--ca-file=ca", want: "--ca-file cannot"},
		{args: "--client-crl-file=crl", want: "--client-crl-file cannot"},
		{env: "ETCD_CLIENT_CERT_ALLOWED_HOSTNAME=h", want: "--client-cert-allowed-hostname cannot"},
		{args: httpsClients + "--auto-tls --client-cert-auth", want: "no CA"},
		{args: httpsClients + clientFiles + "--client-cert-auth", want: "set --trusted-ca-file"},
		{args: httpsClients + clientFiles + "--client-cert-allowed-cn=a", want: "no CA"},
		{args: httpsClients + "--proxy=on --auto-tls --client-cert-auth", want: "no CA"},
		{args: peerFiles + "--peer-trusted-ca-file=ca", want: "--listen-peer-urls has no https"},
		{args: "--peer-client-cert-auth --initial-cluster=default=http://localhost:2380,b=https://b:2", want: "--listen-peer-urls has no https"},
		{args: httpsPeers + "--peer-auto-tls --peer-client-cert-auth", want: "--peer-auto-tls"},
		{args: httpsPeers + "--peer-auto-tls --peer-trusted-ca-file=ca", want: "--peer-auto-tls"},
		{args: httpsPeers + peerFiles + "--peer-cert-allowed-cn=a", want: "set --peer-trusted-ca-file"},
		{args: httpsPeers + peerFiles + "--peer-crl-file=crl", want: "--peer-crl-file cannot"},

		{env: "ETCD_ROOT_PASSWORD=secret", want: "authentication is off"},
		{env: "ETCD_ROOT_PASSWORD_FILE=/run/secret", want: "ETCD_ROOT_PASSWORD_FILE"},
		{env: "WITAN_ROOT_PASSWORD=secret", want: "WITAN_ROOT_PASSWORD"},

		{env: "WITAN_BACKUP_RECIPIENT_FILE=f", want: "correct it to WITAN_BACKUP_RECIPIENTS_FILE"},
		{env: "WITAN_BACKUP_RECIPIENTS=age1", want: "correct it to WITAN_BACKUP_RECIPIENT,"},
		{env: "WITAN_DATADIR=d", want: "WITAN_DATA_DIR"},
		{env: "WITAN_NAEM=a", want: "WITAN_NAME"},
		{env: "WITAN_CLUSTER_KEY_FILE=k", want: "correct it to WITAN_CLUSTER_KEY"},
		{env: "WITAN_AUDITLOG=f", args: "--proxy=on", want: "WITAN_AUDIT_LOG"},

		{args: "--backup-dir=b", env: "WITAN_BACKUP_RECIPIENT=", want: "environment variable WITAN_BACKUP_RECIPIENT is empty, so backups would not be encrypted"},
		{args: "--backup-dir=b", env: "WITAN_BACKUP_RECIPIENT=\r", want: "not be encrypted"},
		{args: "--backup-to=s3://b", env: `WITAN_BACKUP_RECIPIENTS_FILE=""`, want: "not be encrypted"},
		{args: "--backup-dir=b", file: "backup-recipient:", want: "witan.yml:1: backup-recipient is empty"},
		{env: "WITAN_CLUSTER_KEY=", want: "no cluster key"},
		{args: "--audit-log=", want: "--audit-log is empty"},
		{file: "audit-log: ''", want: "audit-log is empty"},

		{file: "name: a\n---\naudit-log: f", want: "witan.yml:2: a second document"},
		{file: "name: a\n---\n---\n- b", want: "witan.yml:3: a second document"},
		{file: "name: a\n---\n}", want: "witan.yml:3: this is not YAML"},

		{args: "--backup-dir=s3://bucket/prod", want: "--backup-to"},
		{args: "--backup-dir=gs://bucket", want: "is a URL"},
		{args: "--data-dir=file:///data", want: "--data-dir: file://"},
		{args: "--audit-log=syslog://h", want: "--audit-log: syslog://"},
	} {
		if tt.file != "" {
			writeFile(t, tt.file)
			tt.args += " --config-file=witan.yml"
		}
		if err := startError(tt.args, tt.env); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s %s %q: got %v, want %q", tt.env, tt.args, tt.file, err, tt.want)
		}
	}
}

func TestRefusalsSpareOtherSetUps(t *testing.T) {
	t.Chdir(t.TempDir())
	touch(t, "old/identity.json")
	const clientAuth, peerAuth = clientFiles + "--client-cert-auth --trusted-ca-file=ca", peerFiles + "--peer-client-cert-auth --peer-trusted-ca-file=ca"
	var injected []string // by Kubernetes, for each Service in the namespace
	for _, service := range strings.Fields("ETCD WITAN WITAN_PEERS WITAN_CLIENT WITAN_DNS WITAN_PROXY WITAN_METRICS WITAN_BACKUP WITAN_CLUSTER WITAN_0") {
		for _, suffix := range strings.Fields("SERVICE_HOST SERVICE_PORT SERVICE_PORT_CLIENT PORT PORT_2379_TCP PORT_2379_TCP_ADDR PORT_2379_TCP_PORT PORT_2379_TCP_PROTO") {
			injected = append(injected, service+"_"+suffix+"=tcp://10.0.0.1:2379")
		}
	}
	for name, tt := range map[string]struct{ args, env string }{
		"kubeadm":                 {args: httpsClients + httpsPeers + clientAuth + peerAuth + " --listen-metrics-urls=http://127.0.0.1:2381"},
		"moving clients to TLS":   {args: "--listen-client-urls=http://h:1,https://h:1 --advertise-client-urls=http://h:1" + clientAuth},
		"moving peers to TLS":     {args: "--listen-peer-urls=http://h:2,https://h:2" + peerAuth},
		"TLS only for metrics":    {args: "--listen-metrics-urls=https://h:3" + clientAuth},
		"self-signed, with a CA":  {args: httpsClients + "--auto-tls --client-cert-auth --trusted-ca-file=ca"},
		"a CA to reach peers":     {args: "--peer-trusted-ca-file=ca --initial-cluster=default=http://localhost:2380,b=https://b:2"},
		"a CA to reach discovery": {args: "--trusted-ca-file=ca --discovery=https://d:1/x"},
		"a gateway":               {args: "--proxy=on" + clientAuth + peerAuth},
		"a self-signed gateway":   {args: "--proxy=on --peer-auto-tls --peer-trusted-ca-file=ca"},
		"etcd's sample":           {env: "ETCD_CLIENT_CERT_AUTH=false ETCD_TRUSTED_CA_FILE= ETCD_PEER_CLIENT_CERT_AUTH=false ETCD_PEER_TRUSTED_CA_FILE="},

		"a password beside data":  {args: "--data-dir=old", env: "ETCD_ROOT_PASSWORD=secret"},
		"a password for a joiner": {args: "--initial-cluster-state=existing", env: "ETCD_ROOT_PASSWORD=secret"},
		"a gateway's password":    {args: "--proxy=on", env: "ETCD_ROOT_PASSWORD=secret"},
		"an empty password":       {env: "ETCD_ROOT_PASSWORD="},

		"Services":              {env: strings.Join(injected, " ")},
		"witan's own clients":   {env: "WITAN_ENDPOINTS=u WITAN_USERNAME=u WITAN_PASSWORD=p WITAN_CAFILE=c WITAN_LEASE_KEY=k WITAN_FENCING_TOKEN=1 WITAN_JOB_ID=1 WITAN_TOPIC=t"},
		"a script's variables":  {env: "WITAN_VERSION=1 WITAN_HOME=h WITAN_USER=u WITAN_GROUP=g WITAN_HOST=h WITAN_URL=u WITAN_IMAGE=i WITAN_CONFIG=c WITAN_DATA=d WITAN_DATA_PATH=d WITAN_CLIENT_CERT=c"},
		"a script's file":       {args: "--audit-log=f", env: "WITAN_AUDIT_LOG_FILE=f"},
		"a near miss of etcd's": {env: "ETCD_DATADIR=d ETCD_LISTEN_CLIENT_URL=u"},

		"no backups":                {env: "WITAN_BACKUP_RECIPIENT="},
		"an empty value that loses": {args: "--audit-log=f", env: "WITAN_AUDIT_LOG="},
		"a gateway cancels":         {args: "--proxy=on", env: "WITAN_CLUSTER_KEY= WITAN_AUDIT_LOG="},
		"a colon in a path":         {args: "--backup-dir=./s3://bucket --data-dir=a:b"},
	} {
		if err := startError(tt.args, tt.env); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestUnreadFileIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "name: a")
	if err := errors.Join(os.WriteFile("empty", nil, 0o600), os.Mkdir("dir", 0o700)); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		path, configFile string
		refused          bool
	}{
		{"witan.yml", "", true}, {"witan.yml", "empty", true}, {"witan.yml", "dir/../witan.yml", false},
		{"empty", "", false}, {"dir", "", false}, {"missing", "", false},
	} {
		c := Config{ConfigFile: tt.configFile}
		if err := c.checkNoUnreadFile(tt.path); (err != nil) != tt.refused {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}
