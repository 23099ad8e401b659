package main

import (
	"fmt"
	"slices"
	"strings"
)

// v3generator writes random v3 steps.
//
// etcd sorts stably only up to 12 keys. So odd seeds use few keys and sort by everything, and even seeds use many keys
// and sort only by keys and by values, which are unique there.
type v3generator struct {
	sequence
	keys   []string
	values int // written so far

	ordered bool // no range ends before it begins
}

// object is a JSON object under construction: pairs of a name and the text of a value.
type object [][2]string

func generateV3(seed uint64, requests int) script {
	g := &v3generator{sequence: newSequence(seed, 3)}
	g.keys = []string{"\x00", "/", "/a", "/a\x00", "/a/", "/a/b", "/a0", "/b", "a", "a\xff", "\xff", "\xff\xff"}
	if seed%2 == 0 {
		for i := range 50 {
			g.keys = append(g.keys, fmt.Sprintf("/a/%d%s", i, strings.Repeat("k", i%7*i)))
		}
	}
	for len(g.steps) < requests {
		g.round()
	}
	return script{name: fmt.Sprint("seed ", seed), steps: g.steps}
}

// round compacts only while no watch is open: what a watch gets from etcd would depend on timing.
func (g *v3generator) round() {
	var open []string
	for i := range 150 {
		if i%30 == 0 {
			open = append(open, fmt.Sprint("w", len(open)))
			g.steps = append(g.steps, step{verb: "watch", names: open[len(open)-1:], req: request{method: "GET", target: pathWatch, body: g.stream()}})
		}
		g.request()
	}
	g.endWatches(open...)
	for range g.IntN(3) {
		g.post("/v3/kv/compaction", object{{"revision", g.revision()}, {"physical", g.pick("true", "false")}})
	}
}

func (g *v3generator) request() {
	switch n := g.IntN(100); {
	case n < 25:
		g.post("/v3/kv/put", g.put())
	case n < 50:
		g.post(pathRange, g.read(true))
	case n < 55:
		g.post(pathRangeStream, g.read(g.chance(20)))
	case n < 59:
		g.post("/v3/kv/deleterange", g.remove())
	case n < 87:
		g.post(pathTxn, g.txn(0))
	case n < 92:
		g.post("/v3/lease/grant", object{{"ID", g.lease()}, {"TTL", g.pick("3600", "7200", "9000000000", "9000000001")}})
	case n < 94:
		g.post("/v3/lease/revoke", object{{"ID", g.lease()}})
	case n < 97:
		g.post(pathTimeToLive, object{{"ID", g.lease()}, {"keys", g.pick("true", "true", "false")}})
	case n < 99:
		g.post(pathKeepAlive, object{{"ID", g.lease()}})
	default:
		g.post("/v3/lease/leases", nil)
	}
}

func (g *v3generator) post(path string, o object) {
	g.steps = append(g.steps, step{req: request{method: "POST", target: path, body: g.spell(o)}})
}

// maybe adds a field with one of the values, with a chance in percent.
func (g *v3generator) maybe(o *object, percent int, name string, values ...string) {
	if g.chance(percent) {
		*o = append(*o, [2]string{name, g.pick(values...)})
	}
}

// spell writes an object in one of the ways that JSON allows for it.
func (g *v3generator) spell(o object) string {
	g.maybe(&o, 2, "unknown", "1", `{"a":[null]}`)
	g.Shuffle(len(o), func(i, j int) { o[i], o[j] = o[j], o[i] })
	var parts []string
	for _, f := range o {
		name, value := f[0], f[1]
		if g.chance(15) {
			words := strings.Split(name, "_")
			for i := 1; i < len(words); i++ {
				words[i] = strings.ToUpper(words[i][:1]) + words[i][1:]
			}
			name = strings.Join(words, "")
		}
		isEnum := slices.Contains([]string{"sort_order", "sort_target", "result", "target"}, f[0])
		if strings.ContainsAny(value[:1], "$-0123456789") && !isEnum && g.chance(50) {
			value = `"` + value + `"`
		}
		parts = append(parts, `"`+name+`":`+g.pick("", "", "", " ")+value)
	}
	return "{" + strings.Join(parts, ",") + "}"
}

func (g *v3generator) key() string {
	if g.IntN(200) == 0 {
		return g.pick("''", "null")
	}
	return "'" + g.pick(g.keys...) + "'"
}

// span is a key, or with a chance in percent a range.
func (g *v3generator) span(percent int) object {
	if !g.chance(percent) {
		return object{{"key", g.key()}}
	}
	if g.chance(40) {
		return object{{"key", g.pick("'\x00'", "'/'", "'/a/'")}, {"range_end", g.pick("'\x00'", "'0'", "'/a0'")}}
	}
	key, end := g.key(), g.key()
	if g.ordered && strings.Trim(end, "'") <= strings.Trim(key, "'") {
		end = "'\x00'"
	}
	return object{{"key", key}, {"range_end", end}}
}

func (g *v3generator) few() bool { return len(g.keys) <= 12 }

func (g *v3generator) value() string {
	if g.few() {
		return g.pick("''", "'1'", "'2'", "'10'", "'\xfb\xff'", `"-_8"`, `"${bytes 700}"`)
	}
	g.values++
	return fmt.Sprintf("'%d %d%s'", g.IntN(100), g.values, strings.Repeat(".", g.IntN(4)/3*g.IntN(2000)))
}

func (g *v3generator) lease() string { return g.pick("1", "2", "3", "-4", "9223372036854775807") }

func (g *v3generator) revision() string {
	switch n := g.IntN(10); {
	case n < 6:
		return fmt.Sprintf("${rev %d}", 1-g.IntN(1<<g.IntN(7)+1))
	case n < 9:
		return fmt.Sprintf("${oldest %d}", g.IntN(4)-1)
	}
	return g.pick("0", "1", "-1", "9223372036854775807")
}

func (g *v3generator) put() object {
	o := object{{"key", g.key()}}
	keeps := g.chance(8)
	if keeps {
		o = append(o, [2]string{"ignore_value", "true"})
	}
	if !keeps || g.chance(10) {
		o = append(o, [2]string{"value", g.value()})
	}
	g.maybe(&o, 20, "lease", g.lease())
	g.maybe(&o, 6, "ignore_lease", "true")
	g.maybe(&o, 40, "prev_kv", "true", "true", "false", "null")
	return o
}

func (g *v3generator) remove() object {
	o := g.span(25)
	g.maybe(&o, 50, "prev_kv", "true")
	return o
}

func (g *v3generator) read(sorted bool) object {
	o := g.span(75)
	g.maybe(&o, 40, "limit", "1", "1", "2", "3", "5", "11", "20", "0", "-1", "9223372036854775807")
	g.maybe(&o, 30, "revision", g.revision())
	g.maybe(&o, 15, "keys_only", "true")
	g.maybe(&o, 8, "count_only", "true")
	g.maybe(&o, 20, "serializable", "true")
	if !sorted {
		return o
	}
	targets := []string{`"KEY"`, `"VALUE"`, "4"}
	if g.few() {
		targets = append(targets, `"VERSION"`, `"CREATE"`, `"MOD"`, "2")
	}
	if g.chance(2) {
		return append(o, [2]string{g.pick("sort_target", "sort_order"), g.pick("5", "-1")})
	}
	g.maybe(&o, 40, "sort_target", targets...)
	g.maybe(&o, 45, "sort_order", `"NONE"`, `"ASCEND"`, `"DESCEND"`, "1", "2")
	for _, filter := range []string{"min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"} {
		g.maybe(&o, 8, filter, g.revision())
	}
	return o
}

func (g *v3generator) compare() object {
	o := g.span(20)
	g.maybe(&o, 90, "result", `"EQUAL"`, `"GREATER"`, `"LESS"`, `"NOT_EQUAL"`, "3")
	operands := [][3]string{
		{`"VERSION"`, "version", g.pick("0", "1", "2", "5")}, {`"CREATE"`, "create_revision", g.revision()},
		{`"MOD"`, "mod_revision", g.revision()}, {`"VALUE"`, "value", g.value()}, {`"LEASE"`, "lease", g.pick("0", g.lease())},
	}
	operand := operands[g.IntN(len(operands))]
	o = append(o, [2]string{"target", operand[0]})
	if g.chance(5) { // an operand that does not fit the target
		operand = operands[g.IntN(len(operands))]
	}
	g.maybe(&o, 93, operand[1], operand[2])
	return o
}

func (g *v3generator) txn(depth int) object {
	list := func(most int, item func() object) string {
		items := make([]string, g.IntN(most+1))
		for i := range items {
			items[i] = g.spell(item())
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	op := func() object {
		switch n := g.IntN(200); {
		case n == 0:
			return nil
		case n < 75:
			return object{{"request_put", g.spell(g.put())}}
		case n < 100:
			return object{{"request_delete_range", g.spell(g.remove())}}
		case n < 135 && depth < 3:
			return object{{"request_txn", g.spell(g.txn(depth + 1))}}
		}
		return object{{"request_range", g.spell(g.read(true))}}
	}
	return object{{"compare", list(2, g.compare)}, {"success", list(4-depth, op)}, {"failure", list(3-depth/2, op)}}
}

// stream writes the requests of a watch stream. Only a stream without a start revision cancels and asks for progress:
// otherwise etcd's responses would depend on timing. The last request is a create, whose response shows that all are read.
func (g *v3generator) stream() string {
	var b strings.Builder
	past := g.chance(60)
	create := func() {
		o := g.span(60)
		if past {
			g.maybe(&o, 80, "start_revision", g.revision(), "${rev 5}")
		}
		g.maybe(&o, 50, "prev_kv", "true")
		g.maybe(&o, 20, "filters", `["NOPUT"]`, `["NODELETE"]`, "[1,0]", "[7]")
		g.maybe(&o, 15, "fragment", "true")
		if !past { // a compacted watch frees its ID at a time of its own
			g.maybe(&o, 25, "watch_id", "1", "2", "7", "-5")
		}
		fmt.Fprintf(&b, `{"create_request":%s}`, g.spell(o))
	}
	b.WriteString(`{"create_request":{"key":'/a',"watch_id":100}}`)
	for range g.IntN(5) {
		create()
		if !past && g.chance(30) {
			fmt.Fprintf(&b, `{"cancel_request":{"watch_id":%d}}`, g.IntN(3))
		}
	}
	if !past {
		b.WriteString(g.pick(`{"progress_request":{}}`, "{}"))
	}
	create()
	return b.String()
}
