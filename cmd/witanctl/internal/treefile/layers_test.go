package treefile

import (
	"strings"
	"testing"
)

// mergeFiles takes names and contents in turn, and returns the keys or the error.
func mergeFiles(files ...string) string {
	var layers []*Layer
	for i := 0; i < len(files); i += 2 {
		layer, err := ParseLayer(strings.NewReader(files[i+1]), Options{Name: files[i]}, i > 0)
		if err != nil {
			return "error: " + err.Error()
		}
		layers = append(layers, layer)
	}
	file, err := Merge(layers, V2)
	if err != nil {
		return "error: " + err.Error()
	}
	var keys []string
	for n := range file.Tree.All() {
		if !n.Dir {
			keys = append(keys, n.Key[1:]+"="+n.Value)
		}
	}
	return strings.Join(keys, " ")
}

func TestOverlays(t *testing.T) {
	const base = "db: {host: a, port: 1}\nl: [x, y]\nk: v\n"
	const unchanged = "db/host=a db/port=1 k=v l/0=x l/1=y"
	for _, tt := range []struct{ name, overlay, want string }{
		{"o.yaml", "db: {host: b}", "db/host=b db/port=1 k=v l/0=x l/1=y"},
		{"o.properties", "\ufeffdb/host=b\r\nl/1=z\r\n", "db/host=b db/port=1 k=v l/0=x l/1=z"},
		{"o.toml", "l = ['z']\n[db]\nport = 2", "db/host=a db/port=2 k=v l/0=z"},
		{"o.json", `{"db":{"port":null},"l":null,"missing":null}`, "db/host=a k=v"},
		{"o.yaml", "db: ~\nk:\nl: [null, {a: null}]", "k= l/0= l/1/a="},
		{"o.yaml", "db: 1\nk: {a: 2, b: null}\nl: {1: z}", "db=1 k/a=2 l/1=z"},
		{"o.yaml", "k/a: 2\nl: []\ndb: {}", "db/host=a db/port=1 k/a=2"},
		{"o.yaml", "k/a: null", unchanged},
		{"o.yaml", "db: {host: null}\ndb.host: b", "db/port=1 db.host=b k=v l/0=x l/1=y"},
		{"o.yaml", "", unchanged},
		{"o.yaml", "---\n# nothing yet\n", unchanged},
		{"o.json", " ", unchanged},
		{"o.env", "# nothing yet", unchanged},
		{"o.yaml", "k: 1\ndb:\n  # host: b", `error: o.yaml: line 2: "db" is empty`},
		{"o.yaml", "db.host: null", `error: o.yaml: line 1: "db.host" does not override "db/host" (base.yaml: line 1)`},
		{"o.env", "A='1\n2'\nDB_HOST=b", `error: o.env: line 3: "DB_HOST" does not override`},
		{"o.properties", "l[0]=z", `error: o.properties: line 1: "l[0]" does not override "l/0"`},
		{"o.yaml", "[a]", "error: line 1: an overlay must be a map"},
		{"o.yaml", "a: 1\n---\na: 2", "error: line 3: there is more than one document; an overlay must have one"},
		{"o.json", `{"format":"witan-dump/1","root":"/","nodes":[],"index":1}`, "error: it is a dump"},
	} {
		got := mergeFiles("base.yaml", base, tt.name, tt.overlay)
		if isError := strings.HasPrefix(tt.want, "error"); got != tt.want && (!isError || !strings.HasPrefix(got, tt.want)) {
			t.Errorf("%q gives %s, want %s", tt.overlay, got, tt.want)
		}
	}
}

func TestOverlaysOnFlatNames(t *testing.T) {
	const base = "db.host=a\nl[0]=x\nl[1]=y\nlog_level=1"
	for overlay, want := range map[string]string{
		"l[0]: z":   "db.host=a l[0]=z log_level=1",
		"log: null": "db.host=a l[0]=x l[1]=y log_level=1",
		"db: null":  `"db" does not override "db.host"`,
		"l: []":     `"l" does not override "l[1]"`,
	} {
		if got := mergeFiles("base.properties", base, "o.yaml", overlay); !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %s", overlay, got, want)
		}
	}
	if got := mergeFiles("a.yaml", "k: 1", "b.yaml", "k: null", "c.yaml", "k: 3"); got != "k=3" {
		t.Errorf("the last overlay does not win: %s", got)
	}
}

func TestOverlaysWithAnotherSpelling(t *testing.T) {
	for _, tt := range []struct {
		base, overlay string
		refused       bool
	}{
		{"a.properties|db.jdbc-url=a", "b.properties|db.jdbcUrl=b", true},
		{"a.properties|db.jdbcUrl=a", "b.yaml|db: {jdbc_url: b}", true},
		{"a.properties|db.jdbcUrl=a", "b.env|DB_JDBC_URL=b", true},
		{"a.properties|db.jdbc-url=a", "b.env|DB_JDBCURL=b", true},
		{"a.properties|s3-bucket=a", "b.properties|s3bucket=b", true},
		{"a.yaml|data-source: {url: a}", "b.yaml|dataSource: null", true},
		{`a.json|{"Db": {"Host": "a"}}`, "b.env|Db__Host=b", true},
		{`a.json|{"Db": {"Host": "a"}}`, `b.json|{"Db:Host": "b"}`, true},
		{"a.properties|hosts=a,b", "b.properties|hosts[0]=c", true},
		{"a.yaml|app: {my-hosts: ''}", "b.properties|app.myHosts[1].name=c", true},
		{"a.properties|hosts[0]=a", "b.properties|hosts=b,c", true},
		{"a.yaml|app: {hosts: [a]}", "b.env|APP_HOSTS=b,c", true},

		{"a.properties|hosts=a,b", "b.yaml|hosts: [c]", false},
		{"a.yaml|hosts: [a]", "b.properties|hosts=b,c", false},
		{"a.properties|hosts=a,b", "b.yaml|hosts: null\nhosts[0]: c", false},
		{"a.properties|hosts[0]=a", "b.properties|hosts[1]=b", false},
		{"a.properties|jdbc-url=a\njdbcUrl=a", "b.properties|jdbcUrl=b", false},
		{"a.properties|user.name=a", "b.properties|username=b", false},
		{"a.properties|level=a", "b.properties|level[com.shop]=b\nlevel.root=c", false},
		{"a.yaml|ip-10-1-11: a\n10.1.11: a\nzone: {1: a}", "b.yaml|ip-10-11-1: b\n10.11.1: b\nzone: {-1: b}", false},
		{"a.env|DB_HOST=a\n_NOTE=a", "b.env|DB_HOST_0=b\nNOTE=b", false},
	} {
		got := mergeFiles(strings.Split(tt.base+"|"+tt.overlay, "|")...)
		if strings.HasPrefix(got, "error") != tt.refused || strings.Contains(got, "does not override") != tt.refused {
			t.Errorf("%q over %q gives %s", tt.overlay, tt.base, got)
		}
	}
}

// A user who may read only a part of the directory must still see all stored items.
func TestNarrowingKeepsLists(t *testing.T) {
	for _, layout := range []Layout{V2, V3} {
		for document, item := range map[string]string{"a: {l: [x]}": "/a/l/1", "a/l[0]: x": "/a/l[1]", "{l: [], a: {b: 1}}": "/l/0"} {
			file, err := Parse(strings.NewReader(document), Options{Layout: layout})
			if err != nil {
				t.Fatal(err)
			}
			if root := file.Tree.Narrowed().Root; !Within(item, root) {
				t.Errorf("%s is narrowed to %s", document, root)
			}
		}
	}
}
