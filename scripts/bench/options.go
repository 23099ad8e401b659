package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// options are the flags.
type options struct {
	etcd, nats, witan string // binaries
	against           string // another witan to compare with, "" = none
	servers           []string
	workloads         []string
	replace           parameters // those that are not 0 replace the workloads' own
	scale             int        // multiplies the keys, watchers and jobs
	memoryLimit       string     // of witan; "" = its default
	restart           bool       // before each workload is measured
	groups, rounds    int
	warmUp, duration  time.Duration
	sizing, v3, auth  bool
	dns, uses         bool
	replacing         bool
	everyday, typical bool
	typicalV2         bool // implies typical
	noTLS             bool // only with typicalV2
	archive, usage    bool
	sizes             []int  // numbers of keys, for sizing
	profiles          string // directory; "" = none
	dir               string
	json, write       bool
	timeout           time.Duration
}

func parseFlags(args []string, stderr io.Writer) (options, error) {
	o := options{sizes: []int{100_000, 1_000_000, 10_000_000}}
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.StringVar(&o.etcd, "etcd", "", "the etcd `binary` (default etcd, which must be 3.4; with --v3, --everyday, --typical and --uses, "+etcd37+")")
	fs.StringVar(&o.nats, "nats", natsBinary, "the NATS `binary`, for --uses")
	fs.StringVar(&o.witan, "binary", "bin/witan", "the witan `binary`")
	fs.StringVar(&o.against, "against", "", "another witan `binary` to compare with, the server \""+otherName+"\"")
	fs.Func("servers", "a comma-separated `list` of etcd, other and witan (default all; other only with --against)", words(&o.servers))
	fs.Func("workloads", "a comma-separated `list` of "+strings.Join(namesOf(workloads()), ", ")+
		"; with --v3, of "+strings.Join(namesOf(v3Workloads()), ", ")+
		"; with --auth, of "+strings.Join(namesOf(authWorkloads()), ", ")+
		"; with --everyday, of "+strings.Join(namesOf(everydayWorkloads()), ", ")+
		"; with --dns, of "+strings.Join(namesOf(dnsWorkloads()), ", ")+
		"; with --archive, of "+strings.Join(namesOf(archiveWorkloads()), ", ")+
		"; with --usage, of "+strings.Join(namesOf(usageWorkloads()), ", ")+
		"; with --uses, of "+strings.Join(namesOf(usesWorkloads()), ", ")+" (default all)", words(&o.workloads))
	const own = " (default each workload's own)"
	fs.IntVar(&o.replace.members, "members", 0, "members of a cluster"+own)
	fs.IntVar(&o.replace.connections, "connections", 0, "connections that send requests"+own)
	fs.IntVar(&o.replace.callers, "callers", 0, "gRPC calls in flight, on all connections together"+own)
	fs.IntVar(&o.replace.watchers, "watchers", 0, "connections that watch, or wait for a lock or a job"+own)
	fs.IntVar(&o.replace.keys, "keys", 0, "keys that are stored"+own)
	fs.IntVar(&o.replace.valueSize, "value-size", 0, "`bytes` of a value"+own)
	fs.IntVar(&o.replace.jobs, "jobs", 0, "jobs that go through a queue before it is listed, or that it has before a claim"+own)
	fs.DurationVar(&o.replace.updates, "updates", 0, "how long keys are updated before they are listed"+own+
		"; with --typical, first send the writes of this time at full speed")
	fs.IntVar(&o.replace.volume, "volume", 0, "`bytes` to store while disk writes are counted, or before a member is replaced"+own)
	fs.IntVar(&o.scale, "scale", 1, "multiply the keys, watchers and jobs of each workload")
	fs.StringVar(&o.memoryLimit, "memory-limit", "", "witan's memory limit, a `size` such as 256MiB, unless a workload names its own")
	fs.BoolVar(&o.restart, "restart", false, "kill and start the servers between the preparation of a workload and its rounds")
	fs.IntVar(&o.groups, "groups", 1, "witan's key groups")
	fs.IntVar(&o.rounds, "rounds", 3, "how often each server is measured, in turn with the others")
	fs.DurationVar(&o.duration, "duration", time.Second, "length of one round; with --everyday the default is "+everydayRound.String()+
		", with --typical "+typicalRound.String()+", and with --archive "+archiveRound.String())
	fs.DurationVar(&o.warmUp, "warm-up", 200*time.Millisecond, "load before each round that is not counted; with --typical the default is 10s")
	fs.BoolVar(&o.v3, "v3", false, "measure the v3 API over gRPC, beside etcd 3.7")
	fs.BoolVar(&o.auth, "auth", false, "measure what v3's auth costs, in place of the workloads of --v3")
	fs.BoolVar(&o.everyday, "everyday", false, "measure 3 and 100 writes a second, a slow disk and an idle lease, beside etcd 3.7")
	fs.BoolVar(&o.typical, "typical", false, "measure a typical small cluster with TLS, auth, leases and watchers, beside etcd 3.7")
	fs.BoolVar(&o.typicalV2, "typical-v2", false, "measure that cluster as a user of REST runs it, with TLS, TTLs and long polls, beside etcd 3.4")
	fs.BoolVar(&o.noTLS, "no-tls", false, "run the cluster of --typical-v2 without TLS")
	fs.BoolVar(&o.dns, "dns", false, "measure DNS at one member of witan; --keys is the number of services")
	fs.BoolVar(&o.uses, "uses", false, "measure locks and queues over HTTP, beside plain PUTs, small sizes, NATS JetStream and etcd 3.7's Lock")
	fs.BoolVar(&o.replacing, "replace", false, "replace a member of witan amid v3 writes; --volume is the size of the keys, and --callers the writes a second")
	fs.BoolVar(&o.archive, "archive", false, "measure what --backup-continuous costs a member, and the speed and memory of a replay")
	fs.BoolVar(&o.usage, "usage", false, "measure what witanctl du, top and changes, the list of services and a drain cost")
	fs.BoolVar(&o.sizing, "sizing", false, "measure witan alone by its numbers of keys and members, in place of the workloads")
	fs.Func("sizes", "a comma-separated `list` of the numbers of keys for --sizing (default 100000,1000000,10000000)", numbers(&o.sizes))
	fs.StringVar(&o.profiles, "profiles", "", "a `directory` for CPU profiles of each round of a load; --binary must be built with -tags torture")
	fs.StringVar(&o.dir, "dir", "", "the `directory` for the servers' data, on the disk to measure (default the system's for temporary files)")
	fs.BoolVar(&o.json, "json", false, "print a JSON line for each sample, no table")
	fs.BoolVar(&o.write, "write", false, "write the table to "+reportFile+" too, and those of --typical and --no-tls to "+readmeFile)
	fs.DurationVar(&o.timeout, "timeout", 45*time.Minute, "give up after this time")
	if err := fs.Parse(args); err != nil {
		return o, err
	}
	if fs.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q", fs.Arg(0))
	}
	o.fillDefaults(fs)
	return o, o.validate()
}

// fillDefaults sets the options whose defaults depend on other flags.
func (o *options) fillDefaults(fs *flag.FlagSet) {
	o.typical = o.typical || o.typicalV2
	if o.workloads == nil {
		o.workloads = namesOf(o.all())
	}
	if o.everyday && !isSet(fs, "duration") {
		o.duration = everydayRound
	}
	if o.typical && !isSet(fs, "duration") {
		o.duration = typicalRound
	}
	if o.typical && !isSet(fs, "warm-up") {
		o.warmUp = min(o.duration, typicalTTL*time.Second) // a typical connection is not new
	}
	if o.archive && !isSet(fs, "duration") {
		o.duration = archiveRound
	}
	if o.v3 = o.v3 || o.auth || o.everyday || o.typical && !o.typicalV2 || o.replacing; o.v3 || o.uses {
		o.etcd = cmp.Or(o.etcd, etcd37)
	}
	o.etcd = cmp.Or(o.etcd, "etcd")
	switch {
	case o.servers != nil:
	case o.uses:
		o.servers = o.usesServers()
	case o.sizing || o.dns || o.replacing || o.archive || o.usage:
		o.servers = []string{witanName}
	case o.against != "":
		o.servers = []string{etcdName, otherName, witanName}
	default:
		o.servers = []string{etcdName, witanName}
	}
}

func isSet(fs *flag.FlagSet, name string) (set bool) {
	fs.Visit(func(f *flag.Flag) { set = set || f.Name == name })
	return set
}

// validate returns all errors in the flags.
func (o options) validate() error {
	var errs []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	between := func(name string, n, low, high int) {
		check(n >= low && n <= high, "%s: %d is not between %d and %d", name, n, low, high)
	}
	check(len(o.servers) > 0 && len(o.workloads) > 0, "an empty list leaves nothing to measure")
	for _, s := range o.servers {
		check(slices.Contains([]string{etcdName, otherName, witanName}, s) || o.uses && s == natsName, "--servers: there is no %q", s)
		check(s != otherName || o.against != "", "--servers: %q needs --against", s)
	}
	for _, w := range o.workloads {
		check(slices.Contains(namesOf(o.all()), w), "--workloads: there is no %q", w)
	}
	between("--members", o.replace.members, 0, 9)
	between("--connections", o.replace.connections, 0, 10_000)
	between("--callers", o.replace.callers, 0, 10_000)
	between("--watchers", o.replace.watchers, 0, 50_000)
	between("--keys", o.replace.keys, 0, 100_000_000)
	between("--value-size", o.replace.valueSize, 0, 1<<20)
	for _, n := range o.sizes {
		between("--sizes", n, 1, 100_000_000)
	}
	check(!o.sizing || !o.v3 && slices.Equal(o.servers, []string{witanName}) && o.replace == parameters{} && o.scale == 1 && len(o.workloads) == len(workloads()),
		"--sizing has its own servers, workloads and parameters")
	check(!o.dns || !o.v3 && !o.sizing && slices.Equal(o.servers, []string{witanName}) && o.replace.members <= 1, "--dns measures one member of witan")
	check(!o.uses || !o.v3 && !o.sizing && !o.dns && o.against == "" && slices.Equal(o.servers, o.usesServers()) && o.replace.members == 0,
		"--uses has its own servers and members")
	check(!o.replacing || !o.sizing && !o.auth && slices.Equal(o.servers, []string{witanName}) && cmp.Or(o.replace.members, 3) >= 3,
		"--replace measures witan alone, with three members or more")
	check(!o.everyday || !o.auth && !o.replacing && o.replace.members <= 1, "--everyday measures one member, with its own workloads")
	check(!o.typical || !o.auth && !o.replacing && !o.everyday && !o.restart, "--typical has its own workload, without a restart")
	check(!o.noTLS || o.typicalV2, "--no-tls needs --typical-v2")
	check(!o.typicalV2 || !o.v3 && !o.uses, "--typical-v2 measures the v2 API, beside etcd 3.4")
	check(!o.typical || !o.write || o.replace == parameters{} && o.scale == 1, "--write: the table of --typical cannot show other sizes")
	if o.archive || o.usage {
		check(o.archive != o.usage && !o.v3 && !o.sizing && !o.dns && !o.uses, "--archive and --usage each have their own workloads, for both APIs")
		check(o.against == "" && slices.Equal(o.servers, []string{witanName}) && o.replace.members <= 1, "--archive and --usage measure one member of witan")
	}
	between("--scale", o.scale, 1, 100)
	check(!o.write || o.memoryLimit == "" && !o.restart, "--write: the tables cannot show --memory-limit or --restart")
	between("--groups", o.groups, 1, 64)
	between("--rounds", o.rounds, 1, 1000)
	check(o.replace.jobs >= 0 && o.replace.volume >= 0 && o.replace.updates >= 0 && o.warmUp >= 0,
		"--jobs, --volume, --updates and --warm-up must not be negative")
	check(o.duration > 0 && o.timeout > 0, "--duration and --timeout must be positive")
	return errors.Join(errs...)
}

// all returns the workloads of the API that is measured.
func (o options) all() []workload {
	switch {
	case o.replacing:
		return replaceWorkloads()
	case o.typical:
		return typicalWorkloads(o.typicalV2, o.replace.updates)
	case o.everyday:
		return everydayWorkloads()
	case o.archive:
		return archiveWorkloads()
	case o.usage:
		return usageWorkloads()
	case o.dns:
		return dnsWorkloads()
	case o.uses:
		return usesWorkloads()
	case o.auth:
		return authWorkloads()
	case o.v3:
		return v3Workloads()
	}
	return workloads()
}

// selected returns the workloads to run, with the parameters of the flags.
func (o options) selected() (list []workload) {
	if o.sizing {
		return sizingWorkloads(o.sizes)
	}
	for _, w := range o.all() {
		if slices.Contains(o.workloads, w.name) {
			w.parameters = w.replacedBy(o.replace)
			w.keys, w.watchers, w.jobs = w.keys*o.scale, w.watchers*o.scale, w.jobs*o.scale
			list = append(list, w)
		}
	}
	return list
}

// section returns the name of the part of reportFile that --write replaces.
func (o options) section() string {
	switch {
	case o.sizing:
		return "sizing"
	case o.replacing:
		return "replace"
	case o.noTLS:
		return typicalPlain
	case o.typicalV2:
		return typicalName + "-v2"
	case o.typical:
		return typicalName
	case o.everyday:
		return "everyday"
	case o.archive:
		return "archive"
	case o.usage:
		return "usage"
	case o.dns:
		return "dns"
	case o.uses:
		return "uses"
	case o.auth:
		return "auth"
	case o.v3:
		return "v3"
	}
	return "result"
}

func namesOf(list []workload) (names []string) {
	for _, w := range list {
		names = append(names, w.name)
	}
	return names
}

// words returns a flag function that splits at commas.
func words(into *[]string) func(string) error {
	return func(s string) error {
		*into = strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == ' ' })
		return nil
	}
}

// numbers returns a flag function for a list of whole numbers.
func numbers(into *[]int) func(string) error {
	return func(s string) error {
		*into = nil
		for word := range strings.SplitSeq(s, ",") {
			n, err := strconv.Atoi(word)
			if err != nil {
				return err
			}
			*into = append(*into, n)
		}
		return nil
	}
}
