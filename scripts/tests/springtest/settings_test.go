//go:build e2e && linux

package springtest

import (
	"os"
	"strings"
	"testing"
	"time"
)

const (
	propertiesFile = "/production/shop/texts.properties"
	optionalFile   = "/production/shop/later.YML"
	directory      = "/production/shop/single/"
	bom            = "\ufeff"
)

// settingsTest is one application, whose checks run in turn. Each begins with the file that has only the color blue.
type settingsTest struct {
	site
	shop *app
}

func TestSettings(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.set(t, shopFile, "shop.color: first\n")
		s.set(t, propertiesFile, bom+"greeting=你好\r\n# 问候语\r\n")
		s.set(t, directory+"db/host", "db1")
		s.run(t, "", "witanctl role grant shop --path '/locks/*' --readwrite")
		imports := []string{"witan:" + propertiesFile, "witan:" + directory, "optional:witan:" + optionalFile}
		shop := s.start(t, "probe", "--spring.config.import="+strings.Join(imports, ","),
			"--spring.profiles.active=eu", "OWNER=variable",
			"--mail.out-box.id=${random.uuid}", "--mail.out-box.relays[0]=${relay:first}")
		test := settingsTest{s, shop}
		shop.want(t, "/lock", "locked")

		for _, check := range []struct {
			name string
			run  func(*testing.T)
		}{
			{"beans", test.beans},
			{"values from code", test.valuesFromCode},
			{"encodings", test.encodings},
			{"documents", test.documents},
			{"levels", test.levels},
			{"directory", test.directory},
			{"optional", test.optional},
			{"broken", test.broken},
			{"deleted", test.deleted},
			{"wrong type", test.wrongType},
			{"client", func(t *testing.T) {
				shop.want(t, "/lock", "locked")
				shop.await(t, "/followers", "4") // one for each import
			}},
			{"nested import", test.nested},
			{"killed member", test.killedMember},
		} {
			test.deploy(t, "blue", "")
			t.Run(check.name, check.run)
		}
	})
}

// deploy writes the file, and waits for its color, which must be new. Spring refreshes that bean last.
func (s settingsTest) deploy(t *testing.T, color, rest string) {
	t.Helper()
	s.set(t, shopFile, "shop.color: "+color+"\n"+rest)
	written := time.Now()
	s.shop.await(t, "/color", color)
	t.Logf("%s arrived after %s", color, time.Since(written).Round(time.Millisecond))
}

func (s settingsTest) beans(t *testing.T) {
	s.deploy(t, "red", "shop.pool: 9\nshop.hosts: [a, b]\nshop.limits: {x: 1, z: 2}\n")
	s.shop.want(t, "/bean", "9 [a, b] {x=1, z=2}")
	s.shop.want(t, "/record", "first")

	s.deploy(t, "green", "shop.limits: {x: 3}\n")
	s.shop.want(t, "/bean", "1 [] {x=3}")
	s.shop.want(t, "/property?name=shop.pool", "unset")

	s.undo(t)
	s.shop.await(t, "/color", "red")
	s.shop.want(t, "/bean", "9 [a, b] {x=1, z=2}")
}

// The command line gives the bean a random value, and a relay with a placeholder.
func (s settingsTest) valuesFromCode(t *testing.T) {
	s.deploy(t, "red", "mail.out-boxes: 2\nmail.out-box.id: overridden\nloop: ${loop}\n")
	s.shop.want(t, "/mail", "code [first]")

	s.deploy(t, "green", "relay: ${next}\nnext: second\nmail.outBox.sender: file\n")
	s.shop.want(t, "/mail", "file [second]")
	s.deploy(t, "pink", "relay: ${next}\nnext: third\nmail.outBox.sender: file\n")
	s.shop.want(t, "/mail", "file [third]")

	// Neither a shorter list on top nor another spelling changes the value of a name.
	for _, c := range []struct{ rest, want string }{
		{"shop.hosts: [a, b]\nshop.limits.x: 1\n", "1 [a, b] {x=1}"},
		{"shop.hosts: [a, b]\nshop.limits.x: 1\n---\nshop.hosts: [a]\n", "1 [a] {x=1}"},
		{"shop.hosts: [a, b]\nshop.limits.X: 1\n---\nshop.hosts: [a]\n", "1 [a] {X=1}"},
	} {
		s.set(t, shopFile, "shop.color: pink\n"+c.rest)
		s.shop.await(t, "/bean", c.want)
	}
}

func (s settingsTest) encodings(t *testing.T) {
	s.shop.want(t, "/property?name=greeting", "你好")
	s.set(t, propertiesFile, "# 再见\ngreeting=grüß \\u4f60\n#---\nspring.config.activate.on-profile=us\ngreeting=hi\n")
	s.shop.await(t, "/property?name=greeting", "grüß 你")

	s.set(t, propertiesFile, "greeting=\xc4\xe3\xba\xc3\n") // GBK
	s.shop.awaitLog(t, "it is not UTF-8 text")
	s.shop.want(t, "/property?name=greeting", "grüß 你")

	s.set(t, shopFile, bom+"# 商店的颜色\r\nshop:\r\n  color: 红色 # 注释\r\n")
	s.shop.await(t, "/color", "红色")
}

func (s settingsTest) documents(t *testing.T) {
	const forProfile = "---\nspring.config.activate.on-profile: "
	s.deploy(t, "red", "zone: any\n"+forProfile+"eu\nzone: eu\nvat: 19\nowner: file\n"+forProfile+"us\nzone: us\n")
	s.shop.want(t, "/property?name=zone", "eu")
	s.shop.want(t, "/property?name=owner", "variable")

	s.deploy(t, "green", "zone: any\n"+forProfile+"us\nzone: us\n")
	s.shop.want(t, "/property?name=zone", "any")
	s.shop.want(t, "/property?name=vat", "unset")

	s.deploy(t, "pink", "---\nzone: second\n---\nzone: third\n")
	s.shop.want(t, "/property?name=zone", "third")

	s.deploy(t, "black", "")
	s.shop.want(t, "/property?name=zone", "unset")

	// The fifth document leaves while the fourth is active for the first time, and must still win when it returns.
	const inactive = forProfile + "us\n"
	s.deploy(t, "red", inactive+inactive+inactive+"---\nzone: fifth\n")
	s.deploy(t, "green", inactive+inactive+"---\nzone: fourth\n")
	s.deploy(t, "pink", inactive+inactive+"---\nzone: fourth\n---\nzone: fifth\n")
	s.shop.want(t, "/property?name=zone", "fifth")
}

func (s settingsTest) levels(t *testing.T) {
	const mixedCase, inGroup = "/level?name=shop.MixedCase", "/level?name=org.hibernate.SQL"
	s.deploy(t, "red", "logging.level: {root: warn, shop.MixedCase: debug, sql: trace, quiet: off}\n")
	s.shop.want(t, mixedCase, "DEBUG")
	s.shop.want(t, inGroup, "TRACE")
	s.shop.want(t, "/level?name=quiet", "OFF")

	s.deploy(t, "green", "logging.level.root: warn\n")
	s.shop.want(t, mixedCase, "WARN")
	s.shop.want(t, inGroup, "WARN")

	s.deploy(t, "pink", "logging.level.root: loud\n")
	s.shop.awaitLog(t, "The service cannot restart until")
	s.shop.want(t, mixedCase, "WARN")

	s.deploy(t, "black", "")
	s.shop.want(t, mixedCase, "INFO")
}

func (s settingsTest) directory(t *testing.T) {
	const load = "witanctl load --prune --syntax yaml - " + directory
	s.shop.want(t, "/property?name=db.host", "db1")
	s.run(t, "shop: {hosts: [a,b,c,d,e,f,g,h,i,j,k], limits: {404: x}}\nroutes: [{basePath: /a}]\n", load)
	s.shop.await(t, "/bean", "1 [a, b, c, d, e, f, g, h, i, j, k] {404=x}")
	s.shop.want(t, "/property?name=routes%5B0%5D.basePath", "/a") // Spring looks up such a name literally
	s.shop.want(t, "/property?name=db.host", "unset")

	s.run(t, "shop: {hosts: [z]}\n", load)
	s.shop.await(t, "/bean", "1 [z] {}")

	s.set(t, directory+"logo", "\xff\xd8")
	s.shop.awaitLog(t, "Ignoring "+directory+"logo")
	s.run(t, "other: 1\n", load)
	s.shop.await(t, "/bean", "1 [] {}")
}

func (s settingsTest) optional(t *testing.T) {
	s.shop.awaitLog(t, optionalFile+" does not exist, and will be imported")
	s.set(t, optionalFile, "late: true\nowner: file\n")
	s.shop.await(t, "/property?name=late", "true")
	s.shop.want(t, "/property?name=owner", "variable")
	s.run(t, "", "witanctl set "+optionalFile+" ''")
	s.shop.await(t, "/property?name=late", "unset")
}

// refreshByOtherImport makes Spring read all imports again, without a change of the shop's file.
func (s settingsTest) refreshByOtherImport(t *testing.T, marker string) {
	t.Helper()
	s.set(t, directory+marker, "set")
	s.shop.awaitLog(t, "Changed: ["+marker+"]")
}

func (s settingsTest) broken(t *testing.T) {
	s.set(t, shopFile, "shop.color: red\ndb.password: "+secret+": x\n") // the parser's message would quote this line
	s.shop.awaitLog(t, shopFile+" are not valid: the parser has failed with ScannerException at line 2, column 23")
	s.refreshByOtherImport(t, "broken")
	s.shop.want(t, "/color", "blue")
	s.deploy(t, "green", "")
}

func (s settingsTest) deleted(t *testing.T) {
	s.run(t, "", "witanctl rm "+shopFile)
	s.shop.awaitLog(t, shopFile+" do not exist")
	s.refreshByOtherImport(t, "deleted")
	s.shop.want(t, "/color", "blue")
	s.deploy(t, "green", "")
}

func (s settingsTest) wrongType(t *testing.T) {
	s.deploy(t, "red", "shop.pool: 9\n")
	s.set(t, shopFile, "shop.color: green\nshop.pool: many\n")
	s.shop.awaitLog(t, "Spring cannot apply the settings from witan")
	s.shop.awaitLog(t, "Failed to bind properties under 'shop.pool' to int")
	s.shop.want(t, "/bean", "9 [] {}")
	s.shop.want(t, "/color", "red")
	s.shop.want(t, "/property?name=shop.pool", "many")

	s.deploy(t, "pink", "shop.pool: 10\n")
	s.shop.want(t, "/bean", "10 [] {}")

	s.deploy(t, "red", "retries: many\n")
	if body, err := fetch("http://" + s.shop.address + "/retries"); err == nil {
		t.Errorf("a @Value of the wrong type gives %q", body)
	}
	s.deploy(t, "green", "retries: 4\n")
	s.shop.want(t, "/retries", "4")
}

func (s settingsTest) nested(t *testing.T) {
	const key = "/production/shop/nested.yaml"
	s.set(t, shopFile, "shop.color: red\nspring.config.import: witan:"+key+"\n")
	s.shop.awaitLog(t, "Cannot import witan:"+key)
	s.shop.want(t, "/color", "blue")
	s.set(t, key, "inner: 1\n")
	s.shop.await(t, "/color", "red")
	s.shop.want(t, "/property?name=inner", "1")
	s.set(t, key, "inner: 2\n")
	s.shop.await(t, "/property?name=inner", "2")
	s.deploy(t, "green", "")
	s.shop.want(t, "/property?name=inner", "unset")
}

func (s settingsTest) killedMember(t *testing.T) {
	s.members[0].Kill() // the first endpoint, which the application uses
	s.deploy(t, "red", "")
	s.shop.want(t, "/lock", "locked")
}

// The property has the same effect as spring-cloud-starter-bootstrap.
func TestBootstrapContext(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		const (
			bootstrap = "--spring.cloud.bootstrap.enabled=true"
			nested    = "/production/shop/nested.yaml"
		)
		const file = "stage: production\nwitan.username: shop\nspring.config.import: witan:/${stage}/shop/single/\n"
		must(t, os.WriteFile(s.dir+"/bootstrap.yaml", []byte(file), 0o600))
		s.set(t, shopFile, "shop.color: blue\n")
		s.set(t, directory+"db/host", "db1")
		s.set(t, nested, "inner: 1\n")
		shop := s.start(t, "probe", bootstrap, "unset WITAN_USERNAME")
		test := settingsTest{s, shop}
		test.deploy(t, "red", "shop.pool: 9\n")
		shop.want(t, "/bean", "9 [] {}")
		shop.want(t, "/mail", "code []")
		s.set(t, directory+"db/host", "db2")
		shop.await(t, "/property?name=db.host", "db2")
		shop.await(t, "/followers", "2")
		test.deploy(t, "green", "spring.config.import: witan:"+nested+"\n")
		shop.want(t, "/property?name=inner", "1")
		shop.want(t, "/property?name=shop.pool", "unset")
	})
}
