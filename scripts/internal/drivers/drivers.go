// Package drivers controls the small programs through which tests and the benchmark use the libraries for Python,
// JavaScript and Java. scripts/tests/clienttest/README.md describes their protocol.
package drivers

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

// Language is a client and the command of its driver, which runs in the root of the repository.
type Language struct {
	Name    string
	Library string // its directory in openapi
	Runtime string // the interpreter or the JVM
	Command []string
}

// Languages returns the three libraries, or the clients that $LANGUAGES lists, which may include asyncio.
// $CLIENT_PYTHON, $CLIENT_NODE and $CLIENT_JAVA replace the runtimes. make bin/java builds what Java needs.
func Languages() []Language {
	all := []Language{python("python", "driver.py"), node(), java()}
	chosen := strings.Fields(os.Getenv("LANGUAGES"))
	if len(chosen) == 0 {
		return all
	}
	return slices.DeleteFunc(append(all, Asyncio()), func(l Language) bool { return !slices.Contains(chosen, l.Name) })
}

// Asyncio returns the asynchronous client of the Python library.
func Asyncio() Language { return python("asyncio", "driver_aio.py") }

const directory = "scripts/tests/clienttest/drivers/"

func python(name, driver string) Language {
	runtime := cmp.Or(os.Getenv("CLIENT_PYTHON"), "python3")
	command := []string{"env", "PYTHONPATH=openapi/python", runtime, "-B", directory + driver}
	return Language{Name: name, Library: "python", Runtime: runtime, Command: command}
}

func node() Language {
	runtime := cmp.Or(os.Getenv("CLIENT_NODE"), "node")
	command := []string{runtime, "--expose-gc", directory + "driver.mjs"}
	return Language{Name: "node", Library: "node", Runtime: runtime, Command: command}
}

func java() Language {
	const classPath = "bin/java/classes:bin/java/driver:/usr/share/java/gson.jar"
	runtime := cmp.Or(os.Getenv("CLIENT_JAVA"), "java")
	command := []string{runtime, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath, "Driver"}
	return Language{Name: "java", Library: "java", Runtime: runtime, Command: command}
}

// Args are the arguments of a command.
type Args map[string]any

// Line is one line of a driver's output.
type Line struct {
	ID      int             `json:"id"`    // of the command, or 0 for an error that the library has reported
	Item    bool            `json:"item"`  // the command goes on
	Value   json.RawMessage `json:"value"` // the result or the item
	Error   string          `json:"error"` // the kind of error, such as NotFound
	Message string          `json:"message"`
	At      time.Time       `json:"-"` // when it arrived
}

// Driver is a running driver. It is safe for concurrent use.
type Driver struct {
	*launch.Process
	Language Language

	mu    sync.Mutex // guards the fields below
	stdin io.WriteCloser
	calls []*Call // by ID; the first receives the reports
}

// Call receives the lines of one command.
type Call struct {
	ID    int // later commands name the command's result by it
	lines chan Line
}

// maxUnread is how many lines of one command are kept until they are read. Later ones are dropped.
const maxUnread = 1024

// Start starts a driver in the repository at root. The caller must call Kill.
func Start(l Language, root, logFile string, env ...string) (*Driver, error) {
	cmd := exec.Command(l.Command[0], l.Command[1:]...)
	cmd.Dir = filepath.Clean(root)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "LANG=C.UTF-8"}, env...)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, stdout, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdout.Close()
	cmd.Stdout = stdout
	process, err := launch.Start(cmd, logFile)
	if err != nil {
		return nil, errors.Join(err, output.Close())
	}
	d := &Driver{Process: process, Language: l, stdin: stdin, calls: []*Call{{lines: make(chan Line, maxUnread)}}}
	go d.read(output)
	return d, nil
}

func (d *Driver) read(output io.ReadCloser) {
	defer output.Close()
	scanner := bufio.NewScanner(output)
	scanner.Buffer(nil, 8<<20)
	for scanner.Scan() {
		line := Line{At: time.Now()}
		if err := json.Unmarshal(scanner.Bytes(), &line); err != nil {
			line = Line{Error: "Output", Message: scanner.Text()}
		}
		d.mu.Lock()
		call := d.calls[line.ID]
		d.mu.Unlock()
		select {
		case call.lines <- line:
		default:
		}
	}
}

// Send starts a command, which runs beside all others.
func (d *Driver) Send(op string, args Args) *Call {
	d.mu.Lock()
	defer d.mu.Unlock()
	call := &Call{ID: len(d.calls), lines: make(chan Line, maxUnread)}
	d.calls = append(d.calls, call)
	command := Args{"id": call.ID, "op": op}
	maps.Copy(command, args)
	if err := json.NewEncoder(d.stdin).Encode(command); err != nil {
		call.lines <- Line{ID: call.ID, Error: "Input", Message: err.Error()}
	}
	return call
}

// Reports returns the Call that receives what the library passes to its error callback.
func (d *Driver) Reports() *Call {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.calls[0]
}

// EndInput makes the driver return from its main function. It exits unless the library keeps it alive.
func (d *Driver) EndInput() error { return d.stdin.Close() }

// Next returns the next line of the command.
func (c *Call) Next(limit time.Duration) (Line, error) {
	select {
	case line := <-c.lines:
		return line, nil
	default:
	}
	select {
	case line := <-c.lines:
		return line, nil
	case <-time.After(limit):
		return Line{}, fmt.Errorf("command %d has printed nothing for %s", c.ID, limit)
	}
}

// Decode reads the value of the next line, and fails if that is an error.
func (c *Call) Decode(limit time.Duration, into any) error {
	line, err := c.Next(limit)
	if err != nil {
		return err
	}
	if line.Error != "" {
		return fmt.Errorf("%s: %s", line.Error, line.Message)
	}
	return json.Unmarshal(line.Value, into)
}
