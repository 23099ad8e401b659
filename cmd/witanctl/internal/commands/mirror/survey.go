package mirror

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/openapi/client"
)

var (
	errNoAPI       = errors.New("does not serve")
	errUnreachable = errors.New("does not respond in this API") // as behind a proxy for only HTTP or only gRPC
)

// survey looks at what a run of migrate does not copy: the other API, the keys outside PREFIX, and the users.
// It writes no key. Each run connects anew, because auth may have been enabled since the last.
type survey struct {
	app              *cli.App
	from, to         site
	copied           int    // the API of the source that the run copies
	intoV3           bool   // the run copies v2 into v3
	prefix, toPrefix string // of the run, as prefixes of absolute keys: "" for all, and for a directory with its slash

	other      cluster // the source's other API, if it was compared and its changes matter
	otherIndex uint64  // at which that was
	otherSize  int     // its keys in PREFIX
}

// site is both APIs of one side, with all their keys. An API can be used if its error is nil.
type site struct {
	role
	connection   cli.Connection
	v2           *v2side
	v3           *v3side
	v2Err, v3Err error
}

func newSurvey(c *copier, from, to cli.Connection, prefix, toPrefix string) *survey {
	s := &survey{
		app: c.app, from: site{role: sourceRole, connection: from}, to: site{role: destinationRole, connection: to},
		copied: 3, prefix: prefix, toPrefix: toPrefix,
	}
	if !c.fromV3 {
		below := func(dir string) string { return strings.TrimSuffix(dir, "/") + "/" }
		s.copied, s.intoV3, s.prefix, s.toPrefix = 2, c.toV3, below(prefix), below(toPrefix)
		if s.prefix == "/" {
			s.prefix, s.toPrefix = "", strings.TrimSuffix(toPrefix, "/")
		}
	}
	return s
}

// whole reports whether the run has no PREFIX.
func (s *survey) whole() bool { return s.prefix == "" }

// connect takes the prefix of the v3 keys that the user is most likely to be allowed to read.
func (s *site) connect(ctx context.Context, app *cli.App, prefix string) {
	s.close()
	s.v2, s.v3 = &v2side{role: s.role, prefix: "/"}, &v3side{role: s.role, prefix: prefix}
	if s.v2Err = s.v2.connect(ctx, app, s.connection); s.v2Err == nil {
		s.v2Err = s.v2.probe(ctx)
	}
	if _, responded := errors.AsType[*client.Error](s.v2Err); s.v2Err != nil && !responded && !errors.Is(s.v2Err, errNoAPI) {
		s.v2Err = fmt.Errorf("the %s %w", s.name, errUnreachable)
	}
	if isDenied(s.v2Err) { // the user may have a role for some keys
		s.v2Err = nil
	}

	switch err := s.v3.dial(ctx, app, s.connection); {
	case err == nil:
		if s.v3Err = s.v3.identify(ctx); isDenied(s.v3Err) {
			s.v3Err = nil
		} else if lacksV3(s.v3Err) {
			s.v3Err = errNoAPI
		}
	case isDenied(err):
		s.v3Err = err
	case s.isEtcd2(ctx):
		s.v3Err = errNoAPI
	default:
		s.v3Err = fmt.Errorf("the %s %w", s.name, errUnreachable)
	}
}

// lacksV3 recognizes a witan before v3, and one whose cluster is held at that version. Only the text tells the second from an outage.
func lacksV3(err error) bool {
	return err != nil && (cli.V3Code(err) == codes.Unimplemented || strings.Contains(err.Error(), apierror.PhraseNoV3+apierror.PhraseVersionTooLow))
}

// isEtcd2 reports whether the side says that it is older than gRPC.
func (s *site) isEtcd2(ctx context.Context) bool {
	var version struct{ EtcdServer string }
	return s.v2Err == nil && s.v2.client.Call(ctx, http.MethodGet, "/version", nil, &version) == nil && strings.HasPrefix(version.EtcdServer, "2.")
}

func (s *site) close() {
	if s.v2 != nil && s.v2.client != nil {
		s.v2.client.Close()
	}
	if s.v3 != nil && s.v3.client != nil {
		s.v3.close()
	}
}

func (s *survey) close() {
	s.from.close()
	s.to.close()
}

// isDenied reports whether either API has refused the user, or a caller without one.
func isDenied(err error) bool {
	if e, ok := errors.AsType[*client.Error](err); ok {
		return e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden
	}
	return cli.V3Code(err) == codes.PermissionDenied || errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrAuthFailed)
}

// isRefusal reports whether a request fails for good, as for a lack of permission. That leaves something
// unchecked, and does not end a copy that works.
func isRefusal(err error) bool { return err != nil && !errors.Is(err, errNoAPI) && !isTemporary(err) }

// run adds its findings to v. It fails only while a side is unavailable.
func (s *survey) run(ctx context.Context, v *verdict) error {
	s.other, s.otherSize = nil, 0
	s.from.connect(ctx, s.app, s.prefix)
	s.to.connect(ctx, s.app, s.toPrefix)
	same := false
	if s.from.v3Err == nil && s.to.v3Err == nil && s.from.v3.clusterID != 0 {
		var err error
		if same, err = s.to.v3.isSameCluster(ctx, s.from.v3); err != nil && !isRefusal(err) {
			return err
		}
	}
	if !same { // or else all that is not copied stays where the clients are
		if err := s.surveyKeys(ctx, v); err != nil {
			return err
		}
	}
	if slices.Contains(v.accepted, kindOtherAPI) { // its writers may go on
		s.other = nil
	}
	return errors.Join(s.surveyAuth(ctx, v, same), ctx.Err())
}

func (s *survey) surveyKeys(ctx context.Context, v *verdict) error {
	other, compare := 3, s.compareV3
	if s.copied == 3 {
		other, compare = 2, s.compareV2
	}
	// A run with a PREFIX may be that of a user who has only those keys.
	switch err := compare(ctx, v); {
	case isRefusal(err) && s.whole() && !errors.Is(err, errUnreachable):
		v.addf(true, kindOtherAPI, other, 0, "The v%d keys may stay behind; they could not be compared (%s). Give --from-username and --username of users who may read them.",
			other, cli.Message(err))
	case isRefusal(err):
		v.changef(kindUnchecked, other, 0, "The v%d keys were not checked (%s).", other, cli.Message(err))
	case err != nil && !errors.Is(err, errNoAPI):
		return err
	}
	if s.whole() {
		return nil
	}
	for i, count := range []func(context.Context) (int, error){s.countOutsideV2, s.countOutsideV3} {
		switch n, err := count(ctx); {
		case isRefusal(err):
			v.changef(kindUnchecked, 2+i, 0, "The v%d keys outside PREFIX were not counted (%s).", 2+i, cli.Message(err))
		case err != nil && !errors.Is(err, errNoAPI):
			return err
		case n > 0:
			v.changef(kindOutside, 2+i, n, "PREFIX leaves out %s.", cli.Count(n, fmt.Sprintf("v%d key", 2+i)))
		}
	}
	return nil
}

// moved reports whether the source's other API has changed since it was compared.
func (s *survey) moved(ctx context.Context) (bool, error) {
	if s.other == nil {
		return false, nil
	}
	index, err := s.other.index(ctx)
	return err == nil && index != s.otherIndex, err
}

// command returns a run of migrate between the same sides, without passwords.
func (s *survey) command(args ...string) string {
	words := []string{"witanctl", "migrate"}
	for _, side := range []struct {
		site
		flag, prefix string
	}{{s.from, "--from", "--from-"}, {s.to, "--to", "--"}} {
		c := side.connection
		if side.v2.client != nil {
			c.Endpoints = side.v2.client.Endpoints() // with a scheme, which v2 needs
		}
		user, _, _ := strings.Cut(c.Username, ":")
		words = append(words, side.flag, strings.Join(c.Endpoints, ","))
		for flag := range slices.Chunk([]string{"username", user, "password-file", c.PasswordFile, "ca-file", c.CAFile, "cert-file", c.CertFile, "key-file", c.KeyFile, "cluster-key", c.ClusterKey}, 2) {
			if flag[1] != "" {
				words = append(words, side.prefix+flag[0], flag[1])
			}
		}
	}
	words = append(words, args...)
	for i, word := range words {
		words[i] = cli.ShellQuote(word)
	}
	return strings.Join(words, " ")
}
