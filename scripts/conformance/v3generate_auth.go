package main

import "fmt"

// generateV3Auth returns a sequence in which root changes users and roles, while those users log in and
// send the requests of generateV3.
func generateV3Auth(seed uint64, requests int) script {
	g := &v3generator{sequence: newSequence(seed, 4), keys: []string{"\x00", "/", "/a", "/a\x00", "/a/", "/a/b", "/a0", "/b", "\xff"}}
	g.ordered = true // whether etcd permits an empty range depends on how the permissions around it are cut
	g.post("/v3/auth/user/add", object{{"name", `"root"`}, {"password", `"1"`}})
	g.post("/v3/auth/user/grant", object{{"user", `"root"`}, {"role", `"root"`}})
	for _, names := range [][2]string{{`"ann"`, `"r1"`}, {`"bob"`, `"r2"`}} {
		g.post("/v3/auth/role/add", object{{"name", names[1]}})
		g.post("/v3/auth/user/add", object{{"name", names[0]}, {"password", `"1"`}})
		g.post("/v3/auth/user/grant", object{{"user", names[0]}, {"role", names[1]}})
	}
	g.post("/v3/auth/enable", nil)
	for _, name := range []string{`"root"`, `"ann"`, `"bob"`} {
		g.post(pathAuthenticate, object{{"name", name}, {"password", `"1"`}})
	}
	for len(g.steps) < requests {
		caller := g.pick("ann", "ann", "ann", "bob", "bob", "bob", "root", nobody)
		switch n := g.IntN(100); {
		case n < 8:
			caller = nobody
			g.post(pathAuthenticate, object{{"name", g.user()}, {"password", g.password()}})
		case n < 28:
			caller = "root"
			g.administer()
		case n < 33:
			g.administer()
		default:
			g.request()
		}
		g.steps[len(g.steps)-1].req.header = credentialsOf(caller)
	}
	return script{name: fmt.Sprint("auth seed ", seed), steps: g.steps, flags: []string{"--bcrypt-cost=4"}}
}

func (g *v3generator) user() string { return g.pick(`"ann"`, `"bob"`) }

func (g *v3generator) role() string { return g.pick(`"r1"`, `"r2"`, `"r3"`) }

// password is mostly the same, so that most logins succeed.
func (g *v3generator) password() string { return g.pick(`"1"`, `"1"`, `"1"`, `"2"`) }

// administer reads or changes users and roles. It adds more than it takes away.
func (g *v3generator) administer() {
	switch n := g.IntN(100); {
	case n < 30:
		permission := append(g.span(80), [2]string{"permType", g.pick(`"READ"`, `"WRITE"`, `"READWRITE"`, `"READWRITE"`)})
		g.post("/v3/auth/role/grant", object{{"name", g.role()}, {"perm", g.spell(permission)}})
	case n < 45:
		g.post("/v3/auth/role/revoke", append(g.span(80), [2]string{"role", g.role()}))
	case n < 55:
		g.post("/v3/auth/user/grant", object{{"user", g.user()}, {"role", g.role()}})
	case n < 60:
		g.post("/v3/auth/user/revoke", object{{"name", g.user()}, {"role", g.role()}})
	case n < 66:
		g.post("/v3/auth/role/add", object{{"name", g.role()}})
	case n < 68:
		g.post("/v3/auth/role/delete", object{{"role", g.role()}})
	case n < 76:
		g.post("/v3/auth/user/add", object{{"name", g.user()}, {"password", g.password()}})
	case n < 77:
		g.post("/v3/auth/user/delete", object{{"name", g.user()}})
	case n < 80:
		g.post("/v3/auth/user/changepw", object{{"name", g.user()}, {"password", g.password()}})
	case n < 86:
		g.post("/v3/auth/user/get", object{{"name", g.user()}})
	case n < 96:
		g.post("/v3/auth/role/get", object{{"role", g.role()}})
	default:
		g.post(g.pick("/v3/auth/user/list", "/v3/auth/role/list"), nil)
	}
}
