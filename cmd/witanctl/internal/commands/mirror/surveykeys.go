package mirror

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/keyrange"
)

// gap is how the destination's keys of one API differ from the source's. Its keys are absolute.
type gap struct {
	size                    int // of the source
	missing, changed, extra tally
	permanent               tally // keys that are equal but for the lease that they have lost
}

func (g gap) behind() int { return g.missing.n + g.changed.n }

// measure merges two listings whose keys are relative to the prefixes.
func measure(sides snapshot, prefix, toPrefix string) (g gap, err error) {
	g.size, err = sides.merge(func(p pair) error {
		switch {
		case p.kind == "", p.kind == diffTTL && p.want.expires() && p.got.expires(): // a refresh is no change
		case p.kind == diffMissing:
			g.missing.add(prefix + p.key)
		case p.kind == diffExtra:
			g.extra.add(toPrefix + p.key)
		case p.kind == diffLease && p.got.lease == 0:
			g.permanent.add(prefix + p.key)
		default:
			g.changed.add(prefix + p.key)
		}
		return nil
	})
	return g, err
}

// closest returns the gap under --to-prefix or under the keys' own names: the other API's run may have had either.
func (s *survey) closest(gapAt func(toPrefix string) (gap, error)) (gap, error) {
	g, err := gapAt(s.prefix)
	if err == nil && g.behind() > 0 && s.toPrefix != s.prefix && !s.intoV3 {
		if moved, err := gapAt(s.toPrefix); err == nil && moved.behind() < g.behind() {
			return moved, nil
		}
	}
	return g, err
}

// addGap names the gap of the other API. args are those of the run that closes it.
func (s *survey) addGap(v *verdict, api int, noun string, g gap, args ...string) {
	s.otherSize = g.size
	if g.missing.n > 0 {
		v.addf(true, kindOtherAPI, api, g.missing.n, "The destination lacks %s. To copy: %s", g.missing.of(noun), s.command(args...))
	}
	if g.changed.n > 0 {
		v.addf(true, kindOtherAPI, api, g.changed.n, "The sides differ in %s. Unless clients of v%d have switched already: %s",
			g.changed.of(noun), api, s.command(append([]string{"--overwrite"}, args...)...))
	}
	if g.permanent.n > 0 {
		v.changef(kindLeases, api, g.permanent.n, "The destination has no lease on %s.", g.permanent.of(noun))
	}
	if g.extra.n > 0 {
		v.changef(kindExtra, api, g.extra.n, "Only the destination has %s.", g.extra.of(noun))
	}
}

// addSetback names it if the other API's index or revision is lower at the destination.
func (s *survey) addSetback(ctx context.Context, v *verdict, api int, unit string, g gap, to cluster) error {
	if g.missing.n == g.size {
		return nil
	}
	index, err := to.index(ctx)
	if err == nil && index < s.otherIndex {
		v.changef(kindRevisions, api, 0, "The %s of v%d goes back from %d to %d.", unit, api, s.otherIndex, index)
	}
	return err
}

// list returns the keys with a prefix, relative to it.
func (s *site) list(ctx context.Context, prefix string) listing {
	return func(yield func(*node, error) bool) {
		if s.v3Err != nil {
			return
		}
		for kv, err := range s.v3.scan(ctx, prefix, 0) {
			if err != nil {
				yield(nil, err)
				return
			}
			if !yield(&node{key: string(kv.Key[len(prefix):]), value: string(kv.Value), lease: kv.Lease}, nil) {
				return
			}
		}
	}
}

// compareV3 is for a run that copies v2.
func (s *survey) compareV3(ctx context.Context, v *verdict) (err error) {
	if s.from.v3Err != nil {
		return s.from.v3Err
	}
	if s.otherIndex, err = s.from.v3.index(ctx); err != nil {
		return err
	}
	s.other = s.from.v3
	n, err := first(s.from.list(ctx, s.prefix))
	if err != nil {
		return err
	}
	if n != nil && s.to.v3Err != nil && !errors.Is(s.to.v3Err, errNoAPI) && !errors.Is(s.to.v3Err, errUnreachable) {
		return s.to.v3Err
	}
	g, err := s.closest(func(toPrefix string) (gap, error) {
		return measure(snapshot{source: s.from.list(ctx, s.prefix), destination: s.to.list(ctx, toPrefix)}, s.prefix, toPrefix)
	})
	if err != nil && (n != nil || !isDenied(err)) {
		return err
	}
	if s.intoV3 {
		g.extra = tally{} // they are the copy
	}
	args := []string{"--api", "3"}
	if !s.whole() {
		args = append(args, s.prefix)
	}
	s.addGap(v, 3, "v3 key", g, args...)
	if err := s.addSetback(ctx, v, 3, "revision", g, s.to.v3); err != nil || !s.whole() {
		return err
	}
	return s.compareLeases(ctx, v, g)
}

func (s *survey) compareLeases(ctx context.Context, v *verdict, keys gap) error {
	ids, listed, err := s.from.v3.listLeases(ctx)
	if err != nil {
		return err
	}
	if !listed {
		v.changef(kindUnchecked, 3, 0, "The leases were not checked: the user may not list those of the source.")
	}
	n := len(ids)
	if s.to.v3Err == nil {
		diffs, err := differentLeases(ctx, s.from.v3, s.to.v3, ids)
		if err != nil {
			return err
		}
		n = len(diffs)
	}
	if n > 0 { // keys without their leases show a run with --no-leases, and without any key there can be no run
		v.addf(keys.permanent.n == 0 && keys.size > 0, kindOtherAPI, 3, n, "The destination lacks %s of v3; migrate --api 3 copies leases with the keys.", cli.Count(n, "lease"))
	}
	return nil
}

// nodes returns the nodes of v2 whose keys have a prefix, relative to it.
func (s *site) nodes(ctx context.Context, prefix string, hidden bool) (tree, uint64, error) {
	nodes := tree{}
	if s.v2Err != nil {
		return nodes, 0, nil
	}
	index, err := s.v2.walk(ctx, hidden && s.v2.witan, func(n *node) {
		if key, found := strings.CutPrefix(n.key, prefix); found && !n.root {
			n.key, nodes[key] = key, n
		}
	})
	return nodes, index, err
}

// compareV2 is for a run that copies v3.
func (s *survey) compareV2(ctx context.Context, v *verdict) error {
	if !s.whole() && s.prefix[0] != '/' { // as no key of v2 begins
		return nil
	}
	if s.from.v2Err != nil {
		return s.from.v2Err
	}
	source, index, err := s.from.nodes(ctx, s.prefix, true)
	if err != nil {
		return err
	}
	s.other, s.otherIndex = s.from.v2, index
	if err := addRenamed(ctx, v, s.from.v2, s.prefix, source); err != nil {
		return err
	}
	if !s.from.v2.witan {
		addUnlisted(v)
	}
	var hidden []*node // which the destination does not list
	if s.to.v2Err == nil && !s.to.v2.witan {
		for key, n := range source {
			if isHidden(s.prefix + key) {
				hidden = append(hidden, &node{key: s.prefix + key, value: n.value, dir: n.dir})
				delete(source, key)
			}
		}
	}
	g, err := s.closest(func(toPrefix string) (gap, error) {
		destination, _, err := s.to.nodes(ctx, toPrefix, s.from.v2.witan)
		if err != nil {
			return gap{}, err
		}
		return measure(snapshot{source: source.sorted(), destination: destination.sorted()}, s.prefix, toPrefix)
	})
	if err != nil && (len(source) > 0 || !isDenied(err)) {
		return err
	}
	args := []string{"--api", "2"}
	if errors.Is(s.to.v2Err, errNoAPI) {
		args = append(args, "--to-api", "3")
	}
	if dir := s.prefix[:max(strings.LastIndex(s.prefix, "/"), 0)]; dir != "" {
		args = append(args, dir)
	}
	s.addGap(v, 2, "v2 node", g, args...)
	if g.missing.n < g.size { // otherwise the run that copies them judges their order
		reached, err := s.to.v2.index(ctx)
		if err != nil {
			return err
		}
		v.addOvertaken(source, reached)
	}
	return cmp.Or(s.addSetback(ctx, v, 2, "index", g, s.to.v2), s.compareHidden(ctx, v, hidden, s.from.v2, s.to.v2))
}

// addRenamed names the nodes whose names are not UTF-8. A listing shows such bytes as U+FFFD, so the copy has another
// name, and two nodes may become one. prefix and a key of nodes make a key of from.
func addRenamed(ctx context.Context, v *verdict, from *v2side, prefix string, nodes tree) error {
	var renamed tally
	for key := range nodes {
		if key = prefix + key; strings.Contains(key, "\ufffd") {
			if found, err := from.lookUp(ctx, key); err != nil {
				return err
			} else if found == nil {
				renamed.add(from.absolute(key))
			}
		}
	}
	if renamed.n > 0 {
		v.addf(true, kindValues, 2, renamed.n, "The names of %s, are not UTF-8, and cannot be copied; rename those nodes at the source.", renamed.of("v2 node"))
	}
	return nil
}

// addAlarm names an alarm of the destination, such as that of a quota which the copy has filled.
func (s *survey) addAlarm(ctx context.Context, v *verdict) {
	if s.to.v3Err != nil {
		return
	}
	alarms, _ := call(ctx, s.to.v3, pb.NewMaintenanceClient(s.to.v3.client.ActiveConnection()).Alarm, &pb.AlarmRequest{}) // the user may not ask
	if all := alarms.GetAlarms(); len(all) > 0 {
		v.changef(kindAlarm, 3, 0, "The destination has the alarm %s, and refuses writes.", all[0].Alarm)
	}
}

func addUnlisted(v *verdict) {
	v.changef(kindHidden, 2, 0, "etcd does not list hidden v2 keys (names that begin with _), so they were not checked; give each as the PREFIX of another run.")
}

// compareHidden looks up hidden nodes of the source one by one, which is the only way in etcd.
func (s *survey) compareHidden(ctx context.Context, v *verdict, nodes []*node, from, to *v2side) error {
	var mu sync.Mutex
	var behind tally
	err := inParallel(nodes, func(want *node) error {
		got, err := to.lookUp(ctx, want.key)
		if err == nil && (got == nil || got.dir != want.dir || got.value != want.value) {
			mu.Lock()
			defer mu.Unlock()
			behind.add(want.key)
		}
		return err
	})
	if behind.n > 0 {
		args := []string{"--api", "2", from.absolute(behind.first)}
		if from.prefix != to.prefix {
			args = append(args, "--to-prefix", to.absolute(behind.first))
		}
		behind.first = from.absolute(behind.first)
		v.addf(true, kindHidden, 2, behind.n, "The destination lacks %s. Each needs a run of its own: %s", behind.of("hidden v2 node"), s.command(args...))
	}
	return err
}

func (s *survey) countOutsideV2(ctx context.Context) (n int, _ error) {
	if s.from.v2Err != nil {
		return 0, s.from.v2Err
	}
	_, err := s.from.v2.walk(ctx, s.from.v2.witan, func(file *node) {
		if inside := strings.HasPrefix(file.key, s.prefix) || s.copied == 2 && file.key+"/" == s.prefix; !file.dir && !inside {
			n++
		}
	})
	return n, err
}

func (s *survey) countOutsideV3(ctx context.Context) (int, error) {
	if s.from.v3Err != nil {
		return 0, s.from.v3Err
	}
	count := func(prefix string, revision int64) (*pb.RangeResponse, error) {
		key, end := keyrange.PrefixRequest([]byte(prefix))
		return call(ctx, s.from.v3, s.from.v3.kv.Range, &pb.RangeRequest{Key: key, RangeEnd: end, CountOnly: true, Revision: revision})
	}
	all, err := count("", 0)
	if err != nil {
		return 0, err
	}
	inside, err := count(s.prefix, all.Header.GetRevision())
	return int(all.Count - inside.GetCount()), err
}

func (m *v2ends) judge(ctx context.Context, result comparison, v *verdict) error {
	var replaced, empty tally
	for key, n := range result.tree {
		switch {
		case !m.source.witan && strings.Contains(n.value, "\ufffd"):
			replaced.add(m.source.absolute(key))
		case m.toV3 && n.dir && !n.parent && key != "/":
			empty.add(m.source.absolute(key))
		}
	}
	if replaced.n > 0 {
		v.changef(kindValues, 2, replaced.n, "The values of %s, have U+FFFD, which etcd returns for bytes that are not UTF-8.", replaced.of("v2 key"))
	}
	if empty.n > 0 {
		v.changef(kindDirectories, 2, empty.n, "v3 has no directories, so nothing remains of %s.", empty.of("empty v2 dir"))
	}
	if !m.source.witan {
		addUnlisted(v)
	}
	if err := addRenamed(ctx, v, m.source, "", result.tree); err != nil || !m.source.witan || m.copiesHidden() {
		return err
	}
	var hidden []*node
	_, err := m.source.walk(ctx, true, func(n *node) {
		if isHidden(n.key) && !m.isStateKey(n.key) {
			hidden = append(hidden, n)
		}
	})
	return cmp.Or(err, m.survey.compareHidden(ctx, v, hidden, m.source, m.destination.(*v2side))) // v3 takes hidden keys
}

func (c *v3ends) judge(ctx context.Context, _ comparison, v *verdict) error {
	if c.leases == nil && !c.noLeases { // one cluster
		return nil
	}
	ids, listed, err := c.source.listLeases(ctx)
	switch {
	case err != nil:
		return err
	case c.noLeases && !listed:
		v.changef(kindLeases, 3, 0, "--no-leases leaves out the source's leases; their keys do not expire.")
	case c.noLeases && len(ids) > 0:
		v.changef(kindLeases, 3, len(ids), "--no-leases leaves out %s; their keys do not expire.", cli.Count(len(ids), "lease"))
	case !listed:
		v.changef(kindUnchecked, 3, 0, "Leases without a copied key were not checked: the user may not list those of the source.")
	case !c.noLeases:
		// No copied key is on such a lease, so with a PREFIX it is somebody else's.
		if taken := c.leases.matching(func(e lease) bool { return e.taken }); len(taken) > 0 {
			v.addf(c.survey.whole(), kindLeases, 3, len(taken), "The destination lacks %s, such as %016x, because other leases have the ids there; revoke those.",
				cli.Count(len(taken), "lease"), slices.Min(taken))
		}
	}
	return nil
}
