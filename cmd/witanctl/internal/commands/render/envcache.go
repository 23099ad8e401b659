package render

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/strictjson"
	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/openapi/client"
)

var errNoEnvCache = errors.New("it is not a cache that witanctl env has written; remove it, or name another file")

// envOrigin says which variables a run of env asks for.
type envOrigin struct {
	API    string `json:"api"`
	Dir    string `json:"dir"`
	Naming string `json:"namePrefix"` // see naming.encode

	// Endpoints stand for the cluster, whose id nobody can tell while it is away. One in common is enough, since
	// members get replaced.
	Endpoints []string `json:"endpoints"`
}

// envCache is the content of the file of --cache.
type envCache struct {
	strictjson.Format
	envOrigin
	Saved     time.Time         `json:"saved"`
	Variables map[string][]byte `json:"variables"` // a value need not be UTF-8
}

// separatorMark precedes the separator in envOrigin.Naming. No argument of a program can contain it.
const separatorMark = "\x00"

// encode puts the separator into the field of the prefix. Earlier releases then see a cache for other variables,
// which they replace. With a field of its own they would see a foreign file, and never update it.
func (n naming) encode() string {
	if n.separator == "" {
		return n.prefix
	}
	return n.prefix + separatorMark + n.separator
}

func describeNaming(encoded string) string {
	prefix, separator, found := strings.Cut(encoded, separatorMark)
	if !found {
		return fmt.Sprintf("the name prefix %q and no --separator", prefix)
	}
	return fmt.Sprintf("the name prefix %q and the separator %q", prefix, separator)
}

func (e *envRun) origin() envOrigin {
	c := e.app.Connection
	o := envOrigin{API: "v2", Dir: client.CleanKey(e.dir), Naming: e.naming.encode(), Endpoints: strings.Fields(strings.Join(c.Endpoints, " "))}
	if e.app.V3() {
		o.API, o.Dir = "v3", e.dir
	}
	if c.DiscoverySRV != "" {
		o.Endpoints = []string{strings.TrimSpace(c.DiscoverySRV + " " + c.DiscoverySRVName)}
	} else if len(o.Endpoints) == 0 {
		o.Endpoints = []string{"the default endpoints"}
	}
	return o
}

// isOutage reports whether err is any failure but a refused user, permission or certificate. It lists the refusals,
// because a proxy without a back end may respond with anything.
func isOutage(err error) bool {
	if e, ok := errors.AsType[*client.Error](err); ok && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden) {
		return false
	}
	refusedUser := cli.V3Code(err) == codes.Unauthenticated || errors.Is(err, rpctypes.ErrAuthFailed) || errors.Is(err, rpctypes.ErrUserEmpty)
	return err != nil && !refusedUser && !kvclient.IsDenied(err) && !errors.As(err, new(*tlserror.RefusedError))
}

// checkWriters fails if a stranger can write a file, and so could set LD_PRELOAD. The user's own groups are no
// strangers: Kubernetes' fsGroup lets one of them write all of a volume.
func checkWriters(info fs.FileInfo) error {
	self := os.Geteuid()
	if self < 0 { // Windows has no user ids
		return nil
	}
	owner, group := ownerOf(info)
	groups, _ := os.Getgroups() // after an error, only the primary group is known
	strangers := fs.FileMode(0o022)
	if group == os.Getegid() || slices.Contains(groups, group) {
		strangers = 0o002
	}
	if owner != self && owner != 0 || info.Mode()&strangers != 0 {
		return fmt.Errorf("another user can write it (owner %d, group %d, mode %04o)", owner, group, info.Mode().Perm())
	}
	return nil
}

// loadEnvCache returns the variables that a run with the same origin has saved, and when it did.
func loadEnvCache(path string, want envOrigin) (variables, time.Time, error) {
	c, info, err := readEnvCache(path)
	if err != nil {
		return nil, time.Time{}, err
	}
	if err := checkWriters(info); err != nil {
		return nil, time.Time{}, err
	}
	sameCluster := slices.ContainsFunc(c.Endpoints, func(endpoint string) bool {
		endpoint = strings.TrimSuffix(endpoint, "/")
		return slices.Contains(want.Endpoints, endpoint) || slices.Contains(want.Endpoints, endpoint+"/")
	})
	if !sameCluster || c.API != want.API || c.Dir != want.Dir || c.Naming != want.Naming {
		return nil, time.Time{}, fmt.Errorf("it was saved for %q of the API %q at %q, with %s; all of these must match, and one endpoint is enough",
			c.Dir, c.API, strings.Join(c.Endpoints, ","), describeNaming(c.Naming))
	}
	vars := variables{}
	hasSeparator := strings.Contains(c.Naming, separatorMark)
	for name, value := range c.Variables {
		isExact := hasSeparator && isEnvName(name)
		if !isShellName(name) && !isExact {
			return nil, time.Time{}, errNoEnvCache
		}
		vars[name] = string(value)
	}
	return vars, c.Saved, nil
}

// readEnvCache takes an empty file, as from mktemp, for a file that does not exist.
func readEnvCache(path string) (c envCache, info fs.FileInfo, err error) {
	switch info, err = os.Stat(path); {
	case err != nil:
		return c, nil, errors.Unwrap(err)
	case !info.Mode().IsRegular():
		return c, nil, errors.New("it is not a regular file")
	case info.Size() == 0:
		return c, nil, fs.ErrNotExist
	}
	text, err := cli.ReadTextFile(path)
	if err == nil && (strictjson.DecodeFormat([]byte(text), &c, formats.EnvCache) != nil || c.API == "" || c.Variables == nil) {
		err = errNoEnvCache
	}
	return c, info, err
}

// saveEnvCache replaces the file atomically, with mode 0600. It leaves a file alone that is no cache.
func saveEnvCache(path string, origin envOrigin, vars variables) error {
	if _, _, err := readEnvCache(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c := envCache{Format: strictjson.Format{Format: formats.EnvCache}, envOrigin: origin, Saved: time.Now(), Variables: map[string][]byte{}}
	for name, value := range vars {
		c.Variables[name] = []byte(value)
	}
	f, err := durable.CreateIn(filepath.Dir(path)) // copies of a program may share the file
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := json.NewEncoder(f).Encode(c); err != nil {
		return err
	}
	return f.Commit(path)
}
