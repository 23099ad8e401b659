package config

import (
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cmd/witan/internal/location"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/s3"
)

// Config holds every setting, and its struct tags are the table of all flags. The command line, the
// environment variables, the configuration file, --help, the manual page, shell completion and
// --print-config are all derived from it. To add a flag, add a field.
//
// A flag is a field of type string, bool, int, uint, uint64, float64, time.Duration or List, with
// these tags:
//
//	flag      the name, which is also the key in the configuration file
//	default   the default, written as on the command line; the zero value if absent
//	validate  rules for this value alone; rules across flags are in Config.Validate
//	help      the text in --help; a flag without one is hidden
//	alias     a second, hidden name
//	key       the key in the section's block of the configuration file
//	path      "true" if the value has a path; implied by a name that ends in -dir or -file
//	variable  "none" if no environment variable sets the flag
//	refuse    why it is an error to set the flag
//
// A field of type section starts a section.
//
// The defaults are those of etcd 3.4, except for two of etcd 2.3. --snapshot-count is low, because
// snapshots are cheap here and a restart replays the log since the last one. --cors allows no
// origin, so that web pages cannot reach a store that has no users.
type Config struct {
	_ section `title:"Secure cluster" env:"WITAN"`

	ClusterKey string `flag:"cluster-key" path:"true" help:"path to the cluster key file created by witan init; the member uses it to sign its own certificates"`
	Address    string `flag:"address" help:"IP address or host name of this machine; sets the member's name and its https URLs, on ports 2379 and 2380"`
	Join       List   `flag:"join" help:"addresses of existing members, as HOST[:PORT],HOST[:PORT]; use their peer ports to join as a member, or their client ports for a gateway"`
	TLSSAN     List   `flag:"tls-san" help:"additional IP addresses and host names for the member's certificate, for example a load balancer's: HOST,HOST"`

	_ section `title:"Member" env:"WITAN ETCD"`

	Name            string `flag:"name" default:"default" validate:"required,excludesall=0x2C=" help:"the member's name in the cluster"`
	DataDir         string `flag:"data-dir" help:"path to the member's data directory (default NAME.etcd)"`
	ListenClient    List   `flag:"listen-client-urls" default:"http://localhost:2379" help:"URLs to listen on for client requests"`
	AdvertiseClient List   `flag:"advertise-client-urls" default:"http://localhost:2379" help:"URLs at which clients can reach this member; published in the member list"`
	ListenMetrics   List   `flag:"listen-metrics-urls" help:"additional URLs that serve only /metrics, /health, /livez, /readyz and /version"`
	MetricsUser     string `flag:"metrics-user" help:"when authentication is enabled, /metrics reports only on the queues, topics and services that this user may read; if empty, guest permissions apply"`
	ListenPeer      List   `flag:"listen-peer-urls" default:"http://localhost:2380" help:"URLs to listen on for connections from other members"`
	SnapshotCount   uint64 `flag:"snapshot-count" default:"10000" help:"number of Raft log entries between snapshots"`
	Heartbeat       uint   `flag:"heartbeat-interval" default:"100" validate:"min=1" help:"milliseconds between a leader's heartbeats"`
	Election        uint   `flag:"election-timeout" default:"1000" validate:"min=1,max=50000" help:"milliseconds without contact from a leader before a member starts an election; the actual wait is between this value and about twice as long"`
	CORS            List   `flag:"cors" help:"origins from which browsers may send cross-origin requests, or * for all (default none)"`
	EnableV2        bool   `flag:"enable-v2" default:"true" help:"ignored; the v2 API is always on"`

	_ section `title:"Cluster (used once, when the data directory is empty)" env:"WITAN ETCD"`

	InitialCluster List   `flag:"initial-cluster" help:"names and peer URLs of all initial members: NAME=URL,NAME=URL (default only this member)"`
	AdvertisePeer  List   `flag:"initial-advertise-peer-urls" default:"http://localhost:2380" help:"URLs at which the other members can reach this member"`
	ClusterState   string `flag:"initial-cluster-state" default:"new" validate:"oneof=new existing auto" help:"new to create a cluster, existing to join a running one, or auto to join if one is running and otherwise create it; with auto, this member also lets others add themselves"`
	Token          string `flag:"initial-cluster-token" default:"etcd-cluster" help:"name that distinguishes this cluster from others; must be the same on all members"`

	_ section `title:"Changes of the cluster" env:"WITAN ETCD"`

	StrictReconfig    bool `flag:"strict-reconfig-check" default:"true" help:"reject membership changes that would leave the cluster without a quorum"`
	ForceNewCluster   bool `flag:"force-new-cluster" help:"create a single-member cluster from this member's data, after the other members are permanently lost"`
	MaxLearners       int  `flag:"max-learners" alias:"experimental-max-learners" default:"-1" validate:"min=-1" help:"maximum number of learners (non-voting members), -1 for no limit"`
	MaxClusterVersion int  `flag:"max-cluster-version" validate:"min=0" help:"keep the cluster version at or below this number, so that you can still downgrade; 0 for no limit"`

	V3   V3
	GRPC GRPC

	_ section `title:"Discovery (used once, when the data directory is empty)" env:"WITAN ETCD"`

	Discovery         string `flag:"discovery" path:"true" help:"URL of a discovery service through which the initial members find each other"`
	DiscoveryProxy    string `flag:"discovery-proxy" path:"true" help:"HTTP proxy through which to reach --discovery"`
	DiscoveryFallback string `flag:"discovery-fallback" default:"proxy" validate:"oneof=proxy exit" help:"what to do if the discovered cluster already has all its members: proxy (run as a gateway) or exit"`
	DiscoverySRV      string `flag:"discovery-srv" help:"DNS domain whose SRV records list the initial members"`
	DiscoverySRVName  string `flag:"discovery-srv-name" help:"suffix to add to the service name in SRV queries"`

	_ section `title:"Gateway (times in milliseconds)" env:"WITAN ETCD"`

	Proxy             string `flag:"proxy" default:"off" validate:"oneof=off on readonly" help:"set to on or readonly to run as a gateway, which stores no data and forwards requests to the members"`
	ProxyFailureWait  uint   `flag:"proxy-failure-wait" default:"5000" help:"how long the gateway avoids a member that has failed"`
	ProxyRefresh      uint   `flag:"proxy-refresh-interval" default:"30000" help:"how often the gateway refreshes the member list"`
	ProxyDialTimeout  uint   `flag:"proxy-dial-timeout" default:"1000" help:"timeout for connecting to a member, 0 for none"`
	ProxyWriteTimeout uint   `flag:"proxy-write-timeout" default:"5000" help:"timeout for sending a request to a member, 0 for none"`
	ProxyReadTimeout  uint   `flag:"proxy-read-timeout" help:"timeout for reading a member's response, 0 for none; use 0 if clients watch keys"`

	_ section `title:"Access" env:"WITAN ETCD"`

	HostWhitelist List `flag:"host-whitelist" help:"host names allowed in the Host header of requests without TLS, or * for all (default all, but only local names on a loopback address)"`
	BcryptCost    int  `flag:"bcrypt-cost" default:"10" help:"bcrypt cost of new password hashes; adding 1 doubles the hashing time"`
	EnablePprof   bool `flag:"enable-pprof" help:"serve Go profiles at /debug/pprof/; only root can read them when authentication is enabled"`

	AuthToken    string `flag:"auth-token" default:"simple" help:"type of authentication token in the v3 API: simple, or jwt,sign-method=METHOD,priv-key=FILE[,pub-key=FILE][,ttl=TIME]"`
	AuthTokenTTL string `flag:"auth-token-ttl" default:"300" help:"seconds of inactivity after which a simple token expires"`

	_ section `title:"Access" env:"WITAN"`

	AuthGuest      string `flag:"auth-guest" default:"none" validate:"oneof=none read all" help:"access to v2 keys that clients without credentials get when you first enable v2 authentication: none, read or all; does not open a cluster created with witan init"`
	UnprotectedAPI string `flag:"unprotected-api" validate:"omitempty,oneof=v2 v3" help:"API whose keys everybody may read and write: v2 or v3; has no effect if you enable authentication in that API. By default, enabling authentication in one API protects both"`
	Console        bool   `flag:"console" default:"true" help:"serve the web console at /ui/"`
	AuditLog       string `flag:"audit-log" path:"true" help:"file for the audit log, which records who did what, or - for standard output (default none)"`

	TLS TLS

	_ section `title:"Beyond etcd" env:"WITAN"`

	BackupRecipient      PublicKeys `flag:"backup-recipient" help:"public key for encrypting scheduled backups: an SSH key, or a key from the tool age-keygen; may be repeated"`
	BackupRecipientsFile string     `flag:"backup-recipients-file" help:"encrypt scheduled backups to the public keys in this file, one per line"`

	EtcdVersion      string        `flag:"etcd-version" help:"etcd version to report at /version (default 3.7.4, or 2.3.8 in a cluster that began at cluster version 1)"`
	BackupDir        string        `flag:"backup-dir" help:"directory for scheduled backups (by default none are made)"`
	BackupTo         string        `flag:"backup-to" path:"true" help:"S3 location for scheduled backups: s3://BUCKET/PREFIX[?endpoint=URL]"`
	BackupInterval   time.Duration `flag:"backup-interval" default:"24h" help:"time between scheduled backups, such as 6h30m or 1d; 0 disables them"`
	BackupKeep       int           `flag:"backup-keep" default:"7" validate:"min=1" help:"number of scheduled backups to keep"`
	BackupContinuous bool          `flag:"backup-continuous" help:"save every change to a backup archive next to the scheduled backups, for point-in-time recovery to any second"`
	SnapshotFormat   string        `flag:"snapshot-format" default:"witan" validate:"oneof=witan etcd" help:"format of the file that etcdctl snapshot save downloads: witan or etcd; etcd's tools read only etcd's format, while witan reads both"`
	Groups           int           `flag:"groups" default:"1" validate:"min=1,max=64" help:"number of Raft groups that the v2 keys are spread over, 1 to 64; cannot be changed later"`
	EventHistory     int           `flag:"event-history" default:"100000" validate:"min=1" help:"number of past events that each Raft group keeps for v2 watches"`
	KeepVersions     time.Duration `flag:"keep-versions" default:"720h" help:"how long to keep the version history of v2 keys without a TTL, for undo; 0 discards it"`
	MaxStale         time.Duration `flag:"max-stale" default:"15s" help:"how long a member without a quorum keeps serving HTTP reads and watches that have no maxStale; with 0, for ever, as in etcd. The default grows to five election timeouts if that is longer"`
	MaxValueBytes    int           `flag:"max-value-bytes" default:"1048576" validate:"min=1,max=10485760" help:"maximum size of a value, in bytes"`
	MaxBatchBytes    int           `flag:"max-batch-bytes" default:"1048576" validate:"min=1,max=4194304" help:"maximum size of a batch, in bytes of JSON"`
	MemoryLimit      string        `flag:"memory-limit" help:"memory the process may use, such as 512MiB (default the cgroup's limit, or half of the machine's memory)"`
	ReplaceLostSelf  bool          `flag:"replace-lost-self" help:"let a member that has lost its data rejoin automatically as its own replacement; works with --initial-cluster-state=auto, and is on by default with --cluster-key"`
	LeaderPriority   int           `flag:"leader-priority" help:"a leader transfers leadership to a healthy voting member with a higher priority; set -1 on a member that should not lead"`

	DNS    DNS
	Limits Limits

	_ section `title:"Monitoring and shutdown" env:"WITAN"`

	AccessLog        bool          `flag:"access-log" help:"log every request, with its X-Request-Id"`
	TraceEndpoint    string        `flag:"trace-endpoint" path:"true" validate:"omitempty,http_url" help:"OTLP/HTTP collector for traces, such as http://localhost:4318 (default no tracing)"`
	TraceSampleRatio float64       `flag:"trace-sample-ratio" default:"1" validate:"min=0,max=1" help:"fraction of requests that start a trace, 0 to 1"`
	ShutdownDelay    time.Duration `flag:"shutdown-delay" validate:"min=0" help:"how long to keep serving after a stop signal, such as 5s; /readyz fails during this time"`

	_ section `title:"Logging" env:"WITAN ETCD"`

	LogLevel string `flag:"log-level" default:"info" validate:"oneof=debug info warn error dpanic panic fatal" help:"lowest level to log: debug, info, warn, error, panic or fatal"`
	Debug    bool   `flag:"debug" help:"the same as --log-level=debug"`

	_ section `title:"Configuration file" env:"WITAN ETCD"`

	ConfigFile string `flag:"config-file" help:"path to a YAML configuration file, whose keys are flag names"`

	_ section `title:"Information"`

	PrintConfig bool `flag:"print-config" help:"print the settings in effect, as YAML"`
	Version     bool `flag:"version" help:"print the version"`
	Help        bool `flag:"help" help:"print this help"`

	Legacy legacyFlags

	Recipients agefile.Recipients // BackupRecipient and BackupRecipientsFile, set by ValidateStart

	// Parsed forms of flags, set by Validate.
	Peers       []cluster.Peer // InitialCluster
	BackupS3    *s3.Location   // BackupTo; nil if not set
	MemoryBytes int64          // MemoryLimit; 0 if not set

	CorruptCheck CorruptCheck // set by Parse

	rootPasswordVariable string // see ErrIfNoAuth

	sources map[string]string // see parser.sources

	location    location.Choice
	misspelled  error // see misspelledVariables; Validate returns it, so that witan health still works
	unprotected error // the settings of a server that leave it less protected than they seem to; ValidateStart returns it
	locationErr error // why no data may be stored in DataDir; Parse does not fail for it, because most commands store none
}

// Limits holds the flags of docs/limits.md.
type Limits struct {
	_ section `title:"Limits for clients" env:"WITAN"`

	KeyBytes    int `flag:"max-key-bytes" default:"32768" validate:"min=1,max=32768" help:"maximum length of a key that can be written, in bytes"`
	KeyDepth    int `flag:"max-key-depth" default:"128" validate:"min=1,max=128" help:"maximum number of path segments in a key that can be written"`
	HeaderBytes int `flag:"max-header-bytes" default:"1048576" validate:"min=1024,max=1048576" help:"maximum size of the request line and headers, in bytes"`
	BodyBytes   int `flag:"max-body-bytes" default:"10485760" validate:"min=1024,max=67108864" help:"maximum size of a request body, in bytes"`
	BufferBytes int `flag:"max-buffer-bytes" validate:"min=0" help:"bytes of memory for buffering large requests and responses, 0 for one eighth of --memory-limit"`

	Connections        int `flag:"max-connections" validate:"min=0" help:"maximum number of open connections, 0 to derive it from ulimit -n"`
	InFlight           int `flag:"max-inflight-requests" validate:"min=0" help:"maximum number of concurrent requests, excluding watches, 0 for as many as fit in memory"`
	InFlightPerAddress int `flag:"max-inflight-per-address" validate:"min=0" help:"maximum number of concurrent requests from one IP address, 0 for as many as fit in memory"`
	Watches            int `flag:"max-watches" default:"100000" validate:"min=0" help:"maximum number of open watches, 0 for no limit"`
	Rate               int `flag:"max-request-rate" validate:"min=0" help:"maximum requests per second from one user or IP address, 0 for no limit"`

	HandshakeTimeout time.Duration `flag:"handshake-timeout" default:"10s" validate:"min=100ms" help:"how long a client may take to complete the TLS handshake"`
	HeaderTimeout    time.Duration `flag:"header-timeout" default:"30s" validate:"min=100ms" help:"how long a client may take to send the request headers"`
	BodyTimeout      time.Duration `flag:"body-timeout" default:"30s" validate:"min=100ms" help:"how long a client may take to send a request body, plus one second per 32 KiB"`
	WriteTimeout     time.Duration `flag:"write-timeout" default:"10s" validate:"min=100ms" help:"how long a client may take to read one event or 64 KiB of a response"`
	IdleTimeout      time.Duration `flag:"idle-timeout" default:"3m" validate:"min=100ms" help:"how long a connection may be idle between requests"`
}

// TLS holds the flags of docs/without-key.md.
type TLS struct {
	Client    TLSSide
	PeerFlags peerTLSSide // read through the method Peer

	_ section `title:"TLS for peers" env:"WITAN"`

	PeerInsecure bool `flag:"peer-insecure" help:"do not warn about an unprotected peer port; set this if your network restricts access to it"`

	_ section `title:"TLS for both" env:"WITAN ETCD"`

	MinVersion   string `flag:"tls-min-version" default:"TLS1.2" validate:"omitempty,oneof=TLS1.2 TLS1.3" help:"oldest TLS version to accept: TLS1.2 or TLS1.3"`
	MaxVersion   string `flag:"tls-max-version" validate:"omitempty,oneof=TLS1.2 TLS1.3" help:"newest TLS version to accept: TLS1.2 or TLS1.3 (default the newest)"`
	CipherSuites List   `flag:"cipher-suites" help:"TLS 1.2 cipher suites to allow, by their IANA names"`
	AutoYears    uint   `flag:"self-signed-cert-validity" default:"1" help:"validity period of self-signed certificates, in years"`
}

// TLSSide holds the TLS settings that exist once for clients and once for peers. Its tags are the
// flags for clients.
type TLSSide struct {
	_ section `title:"TLS for clients" env:"WITAN ETCD" block:"client-transport-security"`

	CertFile         string `flag:"cert-file" key:"cert-file" help:"PEM certificate for https client URLs"`
	KeyFile          string `flag:"key-file" key:"key-file" help:"private key for --cert-file"`
	ClientCertFile   string `flag:"client-cert-file" key:"client-cert-file" help:"certificate to use instead of --cert-file for outgoing connections"`
	ClientKeyFile    string `flag:"client-key-file" key:"client-key-file" help:"private key for --client-cert-file"`
	CAFile           string `flag:"trusted-ca-file" key:"trusted-ca-file" help:"trusted CA certificates; every client must present a certificate signed by one of them"`
	LegacyCAFile     string `flag:"ca-file" key:"ca-file"`
	CRLFile          string `flag:"client-crl-file" key:"crl-file" help:"certificate revocation list (CRL) for clients"`
	CertAuth         bool   `flag:"client-cert-auth" key:"client-cert-auth" help:"require a client certificate, and use its common name as the user name"`
	Auto             bool   `flag:"auto-tls" key:"auto-tls" help:"generate and renew a self-signed certificate"`
	AllowedHosts     List   `flag:"client-cert-allowed-hostname" key:"allowed-hostname" help:"accept only certificates that are valid for one of these hosts"`
	AllowedCNs       List   `flag:"client-cert-allowed-cn" key:"allowed-cn" help:"accept only certificates with one of these common names"`
	SkipAddressCheck bool   // no flag for clients
}

// peerTLSSide is TLSSide with the flags for peers. The compiler checks that the fields are the same.
type peerTLSSide struct {
	_ section `title:"TLS for peers" env:"WITAN ETCD" block:"peer-transport-security"`

	CertFile         string `flag:"peer-cert-file" key:"cert-file" help:"PEM certificate for https peer URLs"`
	KeyFile          string `flag:"peer-key-file" key:"key-file" help:"private key for --peer-cert-file"`
	ClientCertFile   string `flag:"peer-client-cert-file" key:"client-cert-file" help:"certificate to use instead of --peer-cert-file for outgoing connections"`
	ClientKeyFile    string `flag:"peer-client-key-file" key:"client-key-file" help:"private key for --peer-client-cert-file"`
	CAFile           string `flag:"peer-trusted-ca-file" key:"trusted-ca-file" help:"trusted CA certificates; every peer must present a certificate signed by one of them"`
	LegacyCAFile     string `flag:"peer-ca-file" key:"ca-file"`
	CRLFile          string `flag:"peer-crl-file" key:"crl-file" help:"certificate revocation list (CRL) for peers"`
	CertAuth         bool   `flag:"peer-client-cert-auth" key:"client-cert-auth" help:"require a certificate from every peer that connects"`
	Auto             bool   `flag:"peer-auto-tls" key:"auto-tls" help:"generate and renew a self-signed certificate"`
	AllowedHosts     List   `flag:"peer-cert-allowed-hostname" key:"allowed-hostname" help:"accept only certificates that are valid for one of these hosts"`
	AllowedCNs       List   `flag:"peer-cert-allowed-cn" key:"allowed-cn" help:"accept only certificates with one of these common names"`
	SkipAddressCheck bool   `flag:"peer-skip-client-san-verification" alias:"experimental-peer-skip-client-san-verification" key:"skip-client-san-verification" help:"accept a peer even if its certificate does not list the address that it connects from"`
}

// legacyFlags are flags of etcd that have been replaced by others, or that ask for an unsupported
// way to start. If they were ignored, the member would listen on other addresses or start alone,
// so each is either translated (applyLegacy) or rejected.
type legacyFlags struct {
	_ section `env:"WITAN ETCD"`

	// HOST:PORT, as before etcd 2.0 (docs/internals/v2-contract.md §5.2). As in etcd 3, two of them have no variable:
	// applications keep the address of their store in ETCD_ADDR, and that must not make a member listen on all interfaces.
	Addr         string `flag:"addr" variable:"none"`
	BindAddr     string `flag:"bind-addr"`
	PeerAddr     string `flag:"peer-addr" variable:"none"`
	PeerBindAddr string `flag:"peer-bind-addr"`

	// Since etcd 3.5: URLs for clients that use HTTP and not gRPC. Here every client URL serves both.
	ListenClientHTTP List `flag:"listen-client-http-urls"`

	Peers              string `flag:"peers" refuse:"is no longer supported; use --initial-cluster"`
	PeersFile          string `flag:"peers-file" refuse:"is no longer supported; use --initial-cluster"`
	DiscoveryEndpoints List   `flag:"discovery-endpoints" refuse:"asks for a discovery service of etcd 3, which witan cannot use; use --discovery with a URL"`
	DiscoveryToken     string `flag:"discovery-token" refuse:"asks for a discovery service of etcd 3, which witan cannot use; use --discovery with a URL"`
}

// ignoredFlags returns the flags of etcd that are accepted and have no effect. The first group that
// matches a name counts, and a flag of Config wins over all groups. Each name also matches with the
// prefix "experimental-".
func ignoredFlags() []ignoredGroup {
	const (
		noDisk   = "files are kept and removed as snapshots need them"
		oneLog   = "the log goes to standard error"
		obsolete = "etcd 2.3 ignores it too"
	)
	return []ignoredGroup{
		{"metric-", "--listen-metrics-urls uses the TLS settings for clients"},
		{"wal-dir", "the log is kept inside --data-dir"},
		{"max-snapshots max-wals snapshot-catchup- snapshot-catch-up-", noDisk},
		{"pre-vote", "it is always on"},
		{"v2-", "the v2 API is always on"},
		{"log-package-levels", "--log-level sets the level of all parts"},
		{"logger log-format", "the log is JSON, or plain text on a terminal"},
		{"log-output log-rotation- enable-log-rotation disable-log-sampling", oneLog},
		{"distributed-tracing- enable-distributed-tracing", "--trace-endpoint sends traces, by OTLP over HTTP"},
		{"unsafe-no-fsync", "every write is synced"},
		{"gRPC- grpc- v3demo", "gRPC is served on --listen-client-urls"},
		{"auth-token auth-token-", "--auth-token and --auth-token-ttl have all settings of tokens"},
		{"lease- enable-lease-", "leases always keep their remaining time"},
		{"enable-v2v3", "the keys of v2 and of v3 are always separate"},
		{"backend- txn- memory-mlock", "it tunes etcd's storage engine; --memory-limit sizes witan's"},
		{"compaction- bootstrap-defrag- stop-grpc-", "space comes back in the background, while requests go on"},
		{"initial-corrupt- corrupt- compact-hash-", "the comparison of the members' data takes times such as 5m, and true or false"},
		{"warning-apply-", "the metric witan_apply_duration_seconds has the times"},
		{"metrics", "all metrics are always served"},
		{"discovery-", "it is for the discovery service of etcd 3, which witan cannot use"},
		{"downgrade-", "--max-cluster-version keeps the way back to an earlier release open"},
		{"feature-gates", "witan has no feature gates but InitialCorruptCheck and CompactHashCheck, which it obeys"},
		{"socket-reuse-address", "it is always on"},
		{"socket-", "a port belongs to one process"},
		{"raft-", "members detect a dead connection by keepalives"},
		{"initial-election-", "a single member campaigns at once, and others wait for --election-timeout"},
		{"wait-cluster-", "clients are told at once what a starting member waits for"},
		{"cluster-active-size cluster-remove-delay cluster-sync-interval force max-result-buffer max-retry-attempts " +
			"peer-heartbeat-interval peer-election-timeout retry-interval snapshot vv", obsolete},
		{"config", obsolete + "; name a configuration file with --config-file or ETCD_CONFIG_FILE"},
		{"v", obsolete + "; witan version prints the version"},
		{"quota- watch- warning- memory- max- compact- distributed- enable- experimental-", ""},
	}
}
