package main

import (
	"strings"
	"testing"
)

func TestVersionDependsOnTheName(t *testing.T) {
	for _, tt := range []struct{ calledAs, claimed, want string }{
		{"witan", "", "2.3.8"},
		{"/opt/etcd/witan", "", "2.3.8"},
		{"etcd", "", "3.7.4"},
		{"/usr/local/bin/etcd", "", "3.7.4"},
		{"etcd", "2.3.8", "2.3.8"},
	} {
		var out strings.Builder
		if writeVersion(&out, tt.claimed, tt.calledAs); !strings.HasPrefix(out.String(), "etcd Version: "+tt.want+"\n") {
			t.Errorf("%+v: %s", tt, &out)
		}
	}
}
