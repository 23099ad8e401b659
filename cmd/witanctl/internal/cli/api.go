package cli

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	"github.com/spf13/cobra"
)

// API is the value of --api: 2 for the tree of v2, 3 for the v3 keys of v3.
type API int

// String implements pflag.Value.
func (api *API) String() string { return strconv.Itoa(int(*api)) }

// Type implements pflag.Value.
func (*API) Type() string { return "version" }

// Set implements pflag.Value.
func (api *API) Set(version string) error {
	switch version {
	case "2", "v2":
		*api = 2
	case "3", "v3":
		*api = 3
	default:
		return errors.New("the APIs are 2 and 3")
	}
	return nil
}

// V3 reports whether the command works on the keys of v3.
func (a *App) V3() bool { return a.API == 3 }

// Program returns how a command that a message suggests begins, so that it works on the same keys.
func (a *App) Program() string {
	if a.V3() {
		return "witanctl " + v3Group
	}
	return "witanctl"
}

// The variables that choose an API.
const (
	apiVariable     = "WITANCTL_API"
	etcdctlVariable = "ETCDCTL_API"
)

// apiIn returns the API that a variable names, or 0.
func apiIn(variable string) (api API) {
	_ = api.Set(getenv(variable)) // an invalid value leaves it 0
	return api
}

// EtcdctlAPI returns the API that the variables name if the program obeys ETCDCTL_API, and otherwise 0.
func (a *App) EtcdctlAPI() (api API) {
	if a.etcdctlSetting() == "" {
		return 0
	}
	_ = api.Set(a.etcdctlSetting()) // an invalid value leaves it 0
	return cmp.Or(apiIn(apiVariable), api)
}

// IsEtcdctl reports whether the program stands in for etcdctl.
func (a *App) IsEtcdctl() bool { return a.CalledAs == "etcdctl" || a.DefaultV3 }

// etcdctlSetting returns ETCDCTL_API or its default. It is "" under witanctl's own name, because scripts for v2's
// keys run witanctl with the variable set to 3.
func (a *App) etcdctlSetting() string {
	switch {
	case a.DefaultV3:
		return cmp.Or(getenv(etcdctlVariable), "3")
	case a.IsEtcdctl():
		return getenv(etcdctlVariable)
	}
	return ""
}

// The annotations that say which APIs a command has. Without one it has only v2.
const (
	apisAnnotation = "apis"
	bothAPIs       = "both"
	onlyV3         = "v3"
)

// BothAPIs marks a command that asks App.V3, or that is the same for both APIs, and
// returns it. A command without a mark rejects --api 3. Subcommands inherit the mark.
func BothAPIs(cmd *cobra.Command) *cobra.Command { return annotate(cmd, apisAnnotation, bothAPIs) }

// OnlyV3 marks a command of etcdctl v3, and returns it. It needs no --api, and has
// etcdctl v3's global flags and exit codes. Subcommands inherit the mark.
func OnlyV3(cmd *cobra.Command) *cobra.Command { return annotate(cmd, apisAnnotation, onlyV3) }

func annotate(cmd *cobra.Command, key, value string) *cobra.Command {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[key] = value
	return cmd
}

// apisOf returns the mark of a command, or "".
func apisOf(cmd *cobra.Command) string {
	for ; cmd != nil; cmd = cmd.Parent() {
		if mark := cmd.Annotations[apisAnnotation]; mark != "" {
			return mark
		}
	}
	return ""
}

// HasV3 reports whether a command of witanctl accepts --api 3 as it is.
func HasV3(cmd *cobra.Command) bool { return apisOf(cmd) != "" }

// v3Group is the name of the command below which the v3 forms of shared commands stand.
const v3Group = "v3"

// AddV3 adds the commands of etcdctl v3, so that each stands in the tree once. What root
// lacks, such as put and member promote, goes to its own place. The rest goes below group,
// a subcommand of root, from where Run takes it for --api 3.
func (a *App) AddV3(root, group *cobra.Command, commands ...*cobra.Command) {
	a.bindV3Flags(OnlyV3(group).PersistentFlags())
	for _, cmd := range commands {
		twin := subcommand(root, cmd.Name())
		if twin == nil {
			root.AddCommand(OnlyV3(cmd))
			continue
		}
		for _, sub := range cloneCommands(cmd) {
			if subcommand(twin, sub.Name()) == nil {
				move(OnlyV3(sub), twin)
			}
		}
		cmd.GroupID = ""
		group.AddCommand(OnlyV3(cmd))
	}
}

// V3Twin returns the v3 form of a running v2 subcommand, such as "user add", or nil.
func V3Twin(cmd *cobra.Command) *cobra.Command {
	parent := descend(descend(cmd.Root(), v3Group), cmd.Parent().Name())
	return subcommand(parent, cmd.CalledAs())
}

// RunAsV3 hands a running v2 command over to its V3Twin, whose own flags keep their defaults.
func (a *App) RunAsV3(ctx context.Context, twin *cobra.Command, args []string) error {
	a.API = 3
	a.APIChosen = true // so that no hint suggests v2
	a.etcdctlV3 = true
	a.finishV3Flags(twin.Root().PersistentFlags())
	twin.SetContext(ctx)
	return twin.RunE(twin, args)
}

// subcommand returns the subcommand called name, or nil.
func subcommand(cmd *cobra.Command, name string) *cobra.Command {
	if sub := descend(cmd, name); sub != cmd {
		return sub
	}
	return nil
}

// cloneCommands returns the subcommands in a slice that moving them does not change.
func cloneCommands(cmd *cobra.Command) []*cobra.Command {
	return append([]*cobra.Command(nil), cmd.Commands()...)
}

func move(cmd, to *cobra.Command) {
	cmd.Parent().RemoveCommand(cmd)
	to.AddCommand(cmd)
}
