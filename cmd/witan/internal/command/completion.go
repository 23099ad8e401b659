package main

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

const completionHelp = `witan completion prints a script with which a shell completes commands and flags.

usage: witan completion bash|zsh|fish

To try it in bash: source <(witan completion bash)
`

// shellScripts has a completion script for each shell. Both fields are format strings: branch takes
// a subcommand and its flags; script takes all branches and the words to offer without a
// subcommand. Other arguments are completed as file names.
var shellScripts = map[string]struct{ script, branch string }{
	"bash": {`_witan() {
  local words current=${COMP_WORDS[COMP_CWORD]}
  [[ $COMP_CWORD == 1 || $current == -* ]] || return 0
  case $COMP_CWORD:${COMP_WORDS[1]} in
    1:*) words='%[2]s' ;;
%[1]s    *) words='%[2]s' ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _witan witan
`, "    *:%s) words='%s' ;;\n"},

	"zsh": {`#compdef witan
_witan() {
  if compset -P '-*=' || [[ $CURRENT != 2 && $PREFIX != -* ]]; then
    _files
    return
  fi
  case $words[2] in
%s    *) compadd -- %s ;;
  esac
}
if [[ $funcstack[1] == _witan ]]; then _witan; else compdef _witan witan; fi
`, "    %s) compadd -- %s ;;\n"},

	"fish": {`function __witan_words
  set -l words (commandline -opc)
  switch "$words[2]"
%s    case '*'; string split -- ' ' '%s'
  end
end
complete -c witan -f -a '(__witan_words)' -n 'test (count (commandline -opc)) = 1; or string match -q -- "-*" (commandline -ct)'
`, "    case %s; string split -- ' ' '%s'\n"},
}

// runCompletion is `witan completion`.
func runCompletion(args []string, stdout, stderr io.Writer) int {
	name := strings.Join(args, " ")
	if isHelpFlag(name) {
		fmt.Fprint(stdout, completionHelp)
		return exitOK
	}
	shell, ok := shellScripts[name]
	if !ok {
		return reportError(stderr, &config.UsageError{Err: errors.New("completion needs the name of a shell: bash, zsh or fish")})
	}
	var help, branches strings.Builder
	writeHelp(&help)
	settings := flagsOfHelp(help.String())
	var commands []string
	for _, s := range subcommands() {
		commands = append(commands, s.name)
		common := []string{"--help"}
		if s.settings {
			common = settings
		}
		fmt.Fprintf(&branches, shell.branch, s.name, strings.Join(append(flagsOfHelp(s.help), common...), " "))
	}
	fmt.Fprintf(stdout, shell.script, &branches, strings.Join(append(commands, settings...), " "))
	return exitOK
}

// flagsOfHelp returns the flags that a help text lists.
func flagsOfHelp(help string) []string {
	var flags []string
	for _, match := range regexp.MustCompile(`(?m)^  (--[a-z0-9-]+)`).FindAllStringSubmatch(help, -1) {
		flags = append(flags, match[1])
	}
	return flags
}
