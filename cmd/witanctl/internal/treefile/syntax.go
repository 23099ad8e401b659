package treefile

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/store/backup"
)

// Syntaxes are the values of Options.Syntax.
var Syntaxes = []string{"json", "jsonc", "yaml", "toml", "properties", "env"}

const syntaxAdvice = "for TOML, .properties or .env, add --syntax"

var (
	// jsonStart matches the start of what is meant as JSON, valid or not: brackets and a string, or a comment.
	jsonStart = regexp.MustCompile(`^\s*(//\s|/\*[\s*]|\{\s*(["}]|/[/*])|\[[\s\[]*(["\]]|/[/*]|\{\s*(["}]|/[/*])))`)
	// jsonDumpStart matches the start of a dump as DumpWriter writes it.
	jsonDumpStart = regexp.MustCompile(`^\{\s*"format":\s*"` + dumpFormatPrefix)
	// envStart matches text whose first statement assigns a variable.
	envStart = regexp.MustCompile(`^(\s*#.*[\r\n])*\s*(export\s+)?[\w.-]+[ \t]*=`)
	// envVariant matches names such as .env.production. Some programs keep YAML under such a name.
	envVariant = regexp.MustCompile(`\.env[._-]`)
	// otherExtensions are those of files that YAML would misread.
	otherExtensions = []string{".ini", ".hcl", ".xml", ".csv"}

	errNotText = errors.New("not text in UTF-8, or in UTF-16 with a byte order mark; " + encodingAdvice)
	// errBlank is errEmpty for an input that has not even a comment.
	errBlank = fmt.Errorf("%w", errEmpty)
)

// chooseSyntax returns one of Syntaxes, and a reader of all of in. It never goes by whether JSON is valid unless
// the name says YAML or TOML, which can begin like JSON: YAML accepts most broken JSON, with another meaning.
func chooseSyntax(in io.Reader, o Options) (all io.Reader, _ string, _ error) {
	buffered := bufio.NewReaderSize(in, 64<<10)
	start, err := buffered.Peek(buffered.Size())
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, "", err
	}
	if errors.Is(err, io.EOF) && len(bytes.TrimSpace(start)) == 0 {
		return nil, "", errBlank
	}
	name := strings.ToLower(filepath.Base(o.Name))
	switch named := syntaxOfExtension(name); {
	case bytes.HasPrefix(start, []byte(backup.Magic)):
		return nil, "", errors.New("it is a backup; use 'witanctl restore'")
	case agefile.IsEncrypted(start):
		return nil, "", errors.New("it is encrypted with age; for a backup use 'witanctl restore --identity', and pipe any other file from age -d")
	case bytes.IndexByte(start, 0) >= 0:
		return nil, "", errNotText
	case o.Syntax != "":
		return buffered, o.Syntax, nil
	case jsonDumpStart.Match(start) && named == "yaml": // it may be too large for the next case
		return buffered, "json", nil
	case jsonStart.Match(start) && (named == "yaml" || named == "toml"):
		data, err := io.ReadAll(buffered)
		if json.Valid(data) {
			named = "json"
		}
		return bytes.NewReader(data), named, err
	case jsonStart.Match(start) && named != "jsonc":
		return buffered, "json", nil
	case bytes.HasPrefix(start, []byte("format: "+dumpFormatPrefix)):
		return buffered, "yaml", nil
	case named != "":
		return buffered, named, nil
	case slices.Contains(otherExtensions, filepath.Ext(name)):
		return nil, "", fmt.Errorf("%s is not read; convert the file, or add --syntax if it is one of %s", filepath.Ext(name), strings.Join(Syntaxes, ", "))
	case envVariant.MatchString(name) && envStart.Match(start), envOutputStart.Match(start):
		return buffered, "env", nil
	}
	return buffered, "yaml", nil
}

// syntaxOfExtension returns "" for an extension that names none of Syntaxes.
func syntaxOfExtension(name string) string {
	switch extension := strings.TrimPrefix(filepath.Ext(name), "."); {
	case extension == "yml":
		return "yaml"
	case jsoncName.MatchString(name):
		return "jsonc"
	case strings.HasPrefix(extension, "json"):
		return "json"
	case slices.Contains(Syntaxes, extension):
		return extension
	}
	return ""
}
