package otherapi

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// kind is a sort of thing that both APIs have, as hints name it.
type kind string

const (
	keys     kind = "key"
	lock     kind = "lock"
	election kind = "election"
	user     kind = "user"
	role     kind = "role"
	auth     kind = "authentication"
)

// Subject is what a command works on.
type Subject struct {
	kind     kind
	name     string // "" for all of the kind
	advice   advice
	keyRange cli.V3Range
	observed bool // the command waits for it, and so cannot say that it is missing
	past     bool // the command reads its history
}

// advice is the commands that a hint suggests in each API, for one thing and for many.
type advice struct{ v2One, v2Many, v3One, v3Many string }

// None of these removes many keys: advice is followed without much thought.
var (
	readKey    = advice{"get", "ls", "get", "get --prefix --keys-only"}
	removeKey  = advice{"rm", "ls", "del", "get --prefix --keys-only"}
	watchKey   = advice{"watch", "watch --recursive", "watch", "watch --prefix"}
	keyHistory = advice{"history", "tree", "history", "tree"}
	readUser   = advice{"user get", "user list", "user get", "user list"}
	removeUser = advice{"user remove", "user list", "user delete", "user list"}
	readRole   = advice{"role get", "role list", "role get", "role list"}
	removeRole = advice{"role remove", "role list", "role delete", "role list"}
)

func always(command string) advice { return advice{command, command, command, command} }

// Watched is the keys of a watch.
func Watched(key string, flags cli.V3Range) Subject {
	return Subject{kind: keys, name: key, advice: watchKey, keyRange: flags, observed: true}
}

// Rendered is keys that become a file or variables.
func Rendered(root string) Subject {
	return Subject{kind: keys, name: root, advice: always("tree"), observed: true}
}

// Lock is the lock of a name.
func Lock(name string) Subject { return Subject{kind: lock, name: name, advice: always("lock")} }

// Election is the election of a name, for an observer or a candidate.
func Election(name string, observed bool) Subject {
	return Subject{kind: election, name: name, advice: advice{v2One: "elect", v3One: "elect --listen"}, observed: observed}
}

// A finder returns the subjects of a command line.
type finder func(cmd *cobra.Command, args []string) []Subject

// subjectsOf has the commands that name their subject and end soon. A row serves the forms of both APIs.
var subjectsOf = map[string]finder{
	"get": keyOrRange(readKey), "ls": tree(0, readKey),
	"rm": key(0, removeKey), "rmdir": key(0, removeKey), "del": keyOrRange(removeKey),
	"set": key(0, readKey), "mk": key(0, readKey), "update": key(0, readKey), "put": key(0, readKey),
	"setdir": key(0, readKey), "mkdir": key(0, readKey), "updatedir": key(0, readKey),

	"tree": tree(0, always("tree")), "dump": tree(0, always("dump")), "find": tree(1, always("tree")), "diff": past(tree(2, always("tree"))),
	"cp": key(0, readKey), "mv": key(0, readKey), "edit": key(0, readKey), "load": key(1, always("tree")),
	"history": past(key(0, keyHistory)), "rollback": past(key(0, keyHistory)),
	"changes": past(tree(0, always("changes"))), "undo": past(undone), "forget": key(0, keyHistory),

	"user add": users(readUser), "user passwd": users(readUser), "user get": users(readUser), "user list": users(readUser),
	"user remove": users(removeUser), "user delete": users(removeUser),
	"user grant": userAndRoles, "user revoke": userAndRoles, "user grant-role": userAndRoles, "user revoke-role": userAndRoles,

	"role add": roles(readRole), "role get": roles(readRole), "role list": roles(readRole),
	"role remove": roles(removeRole), "role delete": roles(removeRole),
	"role grant": roles(readRole), "role revoke": roles(readRole), "role grant-permission": roles(readRole), "role revoke-permission": roles(readRole),

	"auth enable": authSwitch, "auth disable": authSwitch, "auth status": authSwitch,
}

// tree finds the directory at position i, or else all keys.
func tree(i int, a advice) finder {
	return func(_ *cobra.Command, args []string) []Subject {
		return []Subject{{kind: keys, name: cli.Arg(args, i, ""), advice: a}}
	}
}

// key finds the key at position i.
func key(i int, a advice) finder {
	return func(cmd *cobra.Command, args []string) []Subject {
		if client.CleanKey(cli.Arg(args, i, "")) == "/" {
			return nil
		}
		return tree(i, a)(cmd, args)
	}
}

// past marks the subjects of a command that reads their history.
func past(find finder) finder {
	return func(cmd *cobra.Command, args []string) []Subject {
		subjects := find(cmd, args)
		for i := range subjects {
			subjects[i].past = true
		}
		return subjects
	}
}

// undone finds the directory in [DIR] INDEX, or else all keys.
func undone(cmd *cobra.Command, args []string) []Subject {
	return tree(0, always("changes"))(cmd, args[:len(args)-1])
}

// keyOrRange finds v3's KEY [RANGE_END]. A range with an end has nothing like it in v2.
func keyOrRange(a advice) finder {
	return func(cmd *cobra.Command, args []string) []Subject {
		var flags cli.V3Range
		flags.Prefix, _ = cmd.Flags().GetBool("prefix") // false in v2's form, which lacks the flag
		flags.FromKey, _ = cmd.Flags().GetBool("from-key")
		switch {
		case len(args) != 1:
			return nil
		case flags == cli.V3Range{}:
			return key(0, a)(cmd, args)
		}
		return []Subject{{kind: keys, name: args[0], advice: a, keyRange: flags}}
	}
}

// users finds USER[:PASSWORD], or else all users. A hint shows only a name that the other API has, and so no password.
func users(a advice) finder {
	return func(cmd *cobra.Command, args []string) []Subject {
		whole := Subject{kind: user, name: cli.Arg(args, 0, ""), advice: a}
		if name, _, found := strings.Cut(whole.name, ":"); found && name != "" && (cmd.Name() == "add" || cmd.Name() == "passwd") {
			return []Subject{{kind: user, name: name, advice: a}, whole}
		}
		return []Subject{whole}
	}
}

func roles(a advice) finder {
	return func(_ *cobra.Command, args []string) []Subject {
		return []Subject{{kind: role, name: cli.Arg(args, 0, ""), advice: a}}
	}
}

// userAndRoles finds v2's USER --roles ROLES, and v3's USER ROLE.
func userAndRoles(cmd *cobra.Command, args []string) []Subject {
	subjects := users(readUser)(cmd, args)
	names, _ := cmd.Flags().GetStringSlice("roles") // none in v3's form
	for _, name := range append(names, cli.Arg(args, 1, "")) {
		if name != "" {
			subjects = append(subjects, Subject{kind: role, name: name, advice: readRole})
		}
	}
	return subjects
}

func authSwitch(*cobra.Command, []string) []Subject {
	return []Subject{{kind: auth, advice: always("auth status")}}
}
