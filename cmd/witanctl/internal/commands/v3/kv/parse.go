package kv

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

const (
	spaces = " \t\r\n\f"
	quoted = `("(?:[^"\\]|\\.)*"|` + "`[^`]*`)"
)

// comparison has the groups target, key, operator and operand. It is compiled
// where it is needed, since all commands share the start of the program.
const comparison = `^(\w+)\(\s*` + quoted + `\s*\)\s*(=|!=|<|>)\s*` + quoted + `$`

// parseCompare reads a line such as mod("key") > "0".
func parseCompare(line string) (none clientv3.Cmp, _ error) {
	match := regexp.MustCompile(comparison).FindStringSubmatch(line)
	if match == nil {
		return none, fmt.Errorf(`malformed comparison %.80q; write it as value("key") = "text", with =, !=, < or >`, line)
	}
	key, keyErr := unquote(match[2])
	operand, operandErr := unquote(match[4])
	if err := errors.Join(keyErr, operandErr); err != nil {
		return none, err
	}
	var target clientv3.Cmp
	switch match[1] {
	case "val", "value":
		return clientv3.Compare(clientv3.Value(key), match[3], operand), nil
	case "lease":
		lease, err := cli.ParseLease(operand)
		return clientv3.Compare(clientv3.LeaseValue(key), match[3], lease), err
	case "ver", "version":
		target = clientv3.Version(key)
	case "c", "create":
		target = clientv3.CreateRevision(key)
	case "m", "mod":
		target = clientv3.ModRevision(key)
	default:
		return none, fmt.Errorf("%.80q cannot be compared; give value, version, create, mod or lease", match[1])
	}
	number, err := strconv.ParseInt(operand, 10, 64)
	if err != nil {
		return none, fmt.Errorf("%s is compared with %.80q, which is not a number", match[1], operand)
	}
	return clientv3.Compare(target, match[3], number), nil
}

// parseRequest reads a line that is not empty, such as put key "a value".
func (s *txnScript) parseRequest(line string) (none clientv3.Op, _ error) {
	words, err := splitWords(line)
	if err != nil {
		return none, err
	}
	r, known := map[string]request{"get": &getRequest{}, "put": &putRequest{}, "del": &delRequest{likeEtcdctl: s.likeEtcdctl}}[words[0]]
	if !known {
		return none, fmt.Errorf("%.80q is no request; give get, put or del", words[0])
	}
	flags, err := parseFlags(words[1:], r.bind)
	if err != nil {
		return none, err
	}
	args := flags.Args()
	if words[0] == "put" && len(args) > 2 {
		return none, errors.New("put has too many arguments; quote a value that has spaces")
	}
	return r.op(args)
}

// parseFlags parses the words of a line of input as a command line.
func parseFlags(words []string, bind func(*pflag.FlagSet)) (*pflag.FlagSet, error) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	bind(flags)
	return flags, flags.Parse(words)
}

// splitWords splits a line at spaces. A word that begins with a quote runs to the
// closing one: with Go's escapes in double quotes, and without any in single ones.
func splitWords(line string) (words []string, _ error) {
	for line = strings.TrimLeft(line, spaces); line != ""; line = strings.TrimLeft(line, spaces) {
		var word string
		switch line[0] {
		case '"':
			literal, err := strconv.QuotedPrefix(line)
			if err != nil {
				return nil, fmt.Errorf("a quote is not closed, or an escape is unknown, in %.80s", line)
			}
			word, _ = strconv.Unquote(literal) // QuotedPrefix has checked it
			line = line[len(literal):]
		case '\'':
			before, after, closed := strings.Cut(line[1:], "'")
			if !closed {
				return nil, fmt.Errorf("a quote is not closed in %.80s", line)
			}
			word, line = before, after
		default:
			end := strings.IndexAny(line, spaces)
			if end < 0 {
				end = len(line)
			}
			word, line = line[:end], line[end:]
		}
		words = append(words, word)
	}
	return words, nil
}

func unquote(literal string) (string, error) {
	text, err := strconv.Unquote(literal)
	if err != nil {
		return "", fmt.Errorf("an escape is unknown in %.80s", literal)
	}
	return text, nil
}
