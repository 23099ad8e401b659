package command

import (
	"context"
	"fmt"
	"strings"
)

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

// Completion is `witan completion`.
func Completion() Command {
	return Command{
		Name:        "completion",
		Summary:     "print a script for tab completion",
		Usage:       []string{"bash|zsh|fish"},
		Text:        `To try it in bash: source <(witan completion bash)`,
		MaxOperands: 1,
		Define:      NoFlags(writeCompletion),
	}
}

func writeCompletion(_ context.Context, call *Call) error {
	shell, ok := shellScripts[strings.Join(call.Operands, "")]
	if !ok {
		return Usagef("completion needs the name of a shell: bash, zsh or fish")
	}
	var branches strings.Builder
	for _, c := range call.Commands {
		fmt.Fprintf(&branches, shell.branch, c.Name, strings.Join(c.flagWords(), " "))
	}
	fmt.Fprintf(call.Stdout, shell.script, &branches, strings.Join(append(call.Names(), settingWords()...), " "))
	return nil
}
