//go:build e2e && linux

package springtest

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestFailedStarts(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		const imports = "--spring.config.import="
		s.set(t, shopFile, "shop.color: blue\n")
		s.set(t, "/production/shop/broken.yaml", "a: 1\na: 2\n")
		must(t, os.WriteFile(s.dir+"/application-prod.yaml", []byte("witan.cache-directory: late\n"), 0o600))
		for _, c := range []struct {
			name, setting string
			want          []string
		}{
			{"missing key", imports + "witan:/production/shop/no.yaml", []string{s.urls(), "import optional:witan:/production/shop/no.yaml"}},
			{"missing directory", imports + "witan:/production/shop/no/", []string{"import optional:witan:/production/shop/no/"}},
			{"optional but broken", imports + "optional:witan:/production/shop/broken.yaml", []string{"at line 2, column 1", "witanctl undo"}},
			{"optional but forbidden", imports + "optional:witan:/production/bank/a.yaml", []string{"that the user may read the key"}},
			{"no format", imports + "witan:/production/shop", []string{"directory that ends in /"}},
			{"no password", "unset WITAN_PASSWORD", []string{"Set both witan.username and witan.password"}},
			{"two passwords", "--witan.password-file=password", []string{"Set either witan.password or witan.password-file"}},
			{"no certificate", "WITAN_CAFILE=missing.crt", []string{"missing.crt"}},
			{"cache is a file", "--witan.cache-directory=ca.crt", []string{"Set witan.cache-directory to a directory"}},
			{"no ca-file", "unset WITAN_CAFILE", []string{"set witan.ca-file"}},
			{"dynamic property", "LATE_ENDPOINTS=127.0.0.1:1", []string{"the final value of witan.endpoints"}},
			{"property of a profile", "--spring.profiles.active=prod", []string{"the final value of witan.cache-directory"}},
		} {
			t.Run(c.name, func(t *testing.T) { s.launch(t, "probe", c.setting).wantFailure(t, c.want...) })
		}
	})
}

func TestPasswordFile(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.set(t, shopFile, "shop.color: blue\n")
		must(t, os.WriteFile(s.dir+"/password", []byte(password+"\n"), 0o600))
		shop := s.start(t, "probe", "unset WITAN_PASSWORD", "--witan.password-file=password")
		must(t, os.WriteFile(s.dir+"/password", []byte("rotated\n"), 0o600))
		s.run(t, "", "witanctl user passwd shop <password")
		s.set(t, shopFile, "shop.color: red\n")
		shop.await(t, "/color", "red")
		s.set(t, shopFile, "shop.color: green\n") // the first change may have ended a poll with the old password
		shop.await(t, "/color", "green")
	})
}

func TestOutageAtStart(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		const (
			cache   = "--witan.cache-directory=var/cache"
			imports = "--spring.config.import=witan:" + directory + ",optional:witan:" + optionalFile +
				",optional:witan:/production/shop/none/"
		)
		s.set(t, shopFile, "shop.color: blue\n")
		s.set(t, directory+"db/host", "db1")
		first := s.start(t, "probe", cache, imports)
		s.set(t, shopFile, "shop.color: red\n")
		first.awaitLog(t, "Changed: [shop.color]")
		s.set(t, shopFile, "shop.color: [\n")
		first.awaitLog(t, "are not valid")
		first.Kill()
		wantPrivateFiles(t, s.dir+"/var/cache", 4)

		wrong := "WITAN_PASSWORD=" + secret + "-wrong"
		s.launch(t, "probe", wrong, cache).wantFailure(t, shopFile, "Check witan.username and witan.password")
		s.launch(t, "probe", wrong).wantFailure(t, shopFile, "Check witan.username and witan.password")

		s.killAll()
		s.launch(t, "probe").wantFailure(t, "witan:"+shopFile+" from "+s.urls(), "set witan.cache-directory")
		s.launch(t, "probe", cache, "--spring.config.import=optional:witan:/production/shop/new.yaml").
			wantFailure(t, "new.yaml", "has no usable copy yet")

		shop := s.start(t, "probe", cache, imports, "--witan.discovery.register=true", "--spring.main.lazy-initialization=true")
		shop.want(t, "/color", "red")
		shop.want(t, "/property?name=db.host", "db1")
		shop.awaitLog(t, "cannot register shop yet")
		if strings.Contains(shop.Log(), "Registered shop") {
			t.Error("the log claims a registration during the outage")
		}

		s.restartAll(t)
		shop.awaitLog(t, "Registered shop in witan as "+shop.address)
		s.awaitInstances(t, "shop", shop.address)
		s.set(t, shopFile, "shop.color: green\n")
		s.set(t, optionalFile, "late: true\n")
		shop.await(t, "/color", "green")
		shop.await(t, "/property?name=late", "true")
	})
}

func TestCacheKeepsWhatSpringAccepts(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		const cache = "--witan.cache-directory=cache"
		s.set(t, shopFile, "shop.color: blue\n")
		shop := s.start(t, "probe", cache)
		s.set(t, shopFile, "shop.color: red\n")
		shop.awaitLog(t, "Changed: [shop.color]")
		for _, c := range []struct{ setting, logged string }{
			{"spring.profiles: eu", "InvalidConfigDataPropertyException"},
			{"shop.pool: many", `"many"`},
			{"shop.shelves: many", "binding shop.Probe$Fixed fails"},
			{"retries: many", "${retries} in the bean"},
			{"mail.port: many", "${mail.port} in the bean mail fails"},
			{"logging.level.shop: loud", "logging.level fails"},
		} {
			s.set(t, shopFile, "shop.color: green\n"+c.setting+"\n")
			shop.awaitLog(t, c.logged)
		}

		// A later change elsewhere does not make the file good.
		const failure = "Spring cannot apply the settings"
		for _, rest := range []string{"", "note: unrelated\n"} {
			before := strings.Count(shop.Log(), failure)
			s.set(t, shopFile, "shop.color: green\nshop.pool: many\n"+rest)
			poll.Until(t, "the refresh fails", func() bool { return strings.Count(shop.Log(), failure) > before })
		}
		shop.Kill()
		s.launch(t, "probe", cache).wantFailure(t, "shop.pool")

		s.killAll()
		s.start(t, "probe", cache).want(t, "/color", "red")
	})
}

func wantPrivateFiles(t *testing.T, dir string, count int) {
	t.Helper()
	files, err := filepath.Glob(dir + "/*")
	must(t, err)
	if len(files) != count {
		t.Errorf("the cache has the files %q, want %d", files, count)
	}
	for _, file := range files {
		info, err := os.Stat(file)
		must(t, err)
		if info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %s", file, info.Mode())
		}
	}
}

// The password comes from the manual's placeholder. launch checks the log, which has Spring's most detailed level.
func TestPasswordIsHidden(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.set(t, shopFile, "shop.color: blue\n")
		overridden := "witan.password: " + secret + "-overridden\n---\n"
		local := overridden + read(t, "testdata/secure.yaml")
		must(t, os.WriteFile(s.dir+"/application.yaml", []byte(local), 0o600))
		shop := s.start(t, "probe",
			"unset WITAN_CAFILE", "unset WITAN_USERNAME", "unset WITAN_PASSWORD", "SHOP_PASSWORD="+password,
			`OTHER_JSON={"witan":{"password":`+strconv.Quote(password)+`}}`, "WITANCTL_USERNAME=root:"+secret+"-root",
			"--management.endpoints.web.exposure.include=env,configprops",
			"--management.endpoint.env.show-values=always", "--management.endpoint.configprops.show-values=always",
			"--logging.level.root=debug", "--logging.level.org.springframework.boot.context=trace")
		for path, visible := range map[string]string{
			"/actuator/env":                "blue",
			"/actuator/env/witan.password": "******",
			"/actuator/configprops":        `"username":"shop"`,
		} {
			body := shop.get(t, path)
			wantTexts(t, body, visible)
			if at := strings.Index(body, secret); at >= 0 {
				t.Errorf("%s shows the password after %s", path, body[max(0, at-100):at])
			}
		}
	})
}
