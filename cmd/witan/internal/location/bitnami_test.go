package location

import (
	"fmt"
	"strings"
	"testing"
)

func TestBitnamisVolume(t *testing.T) {
	const volume = "/bitnami/etcd"
	another := Contents{HasData: true, Name: "b", PeerURLs: []string{"http://b:2380"}}
	for name, tc := range map[string]struct {
		volumes  string
		readOnly bool
		disk     fakeDisk
		settings Settings
		dir      string // "" if the choice is refused
		message  string
	}{
		"new":                             {volumes: volume, dir: bitnamiDir},
		"at data":                         {volumes: bitnamiDir, dir: bitnamiDir},
		"at the root":                     {volumes: "/bitnami", dir: bitnamiDir},
		"read-only":                       {volumes: volume, readOnly: true, disk: fakeDisk{bitnamiDir: {HasEtcdData: true}}, dir: deployed},
		"a gateway":                       {volumes: volume, settings: Settings{Gateway: true}, message: "the data directory is " + deployed},
		"a directory is set":              {volumes: volume, settings: Settings{Member: Member{Dir: "/tmp/witan"}}, dir: "/tmp/witan"},
		"another volume":                  {volumes: volume + " /var/lib/witan", disk: fakeDisk{bitnamiDir: {Unreadable: true}}, dir: deployed},
		"another volume is added":         {volumes: volume + " /var/lib/witan", disk: fakeDisk{bitnamiDir: ownData(true)}, dir: bitnamiDir},
		"another member's data":           {volumes: volume + " /var/lib/witan", disk: fakeDisk{bitnamiDir: another}, dir: deployed},
		"a new name and address":          {volumes: volume, disk: fakeDisk{bitnamiDir: another}, dir: bitnamiDir},
		"data elsewhere":                  {volumes: volume, disk: fakeDisk{deployed: ownData(true)}, dir: deployed, message: "move the data"},
		"unreadable elsewhere":            {volumes: volume, disk: fakeDisk{deployed: {Unreadable: true}}, message: "the data directory is " + deployed},
		"data in both":                    {volumes: volume, disk: fakeDisk{deployed: ownData(true), bitnamiDir: ownData(true)}, message: deployed + " and " + bitnamiDir},
		"data on two volumes":             {volumes: volume + " /var/lib/witan", disk: fakeDisk{deployed: ownData(true), bitnamiDir: ownData(true)}, message: "two directories"},
		"two members on two volumes":      {volumes: volume + " /var/lib/witan", disk: fakeDisk{deployed: ownData(true), bitnamiDir: another}, dir: deployed},
		"etcd's data":                     {volumes: volume, disk: fakeDisk{bitnamiDir: {HasEtcdData: true}}, message: "holds data of etcd"},
		"etcd's data above":               {volumes: volume, disk: fakeDisk{volume: {HasEtcdData: true}}, message: "holds data of etcd"},
		"unreadable":                      {volumes: volume, disk: fakeDisk{bitnamiDir: {Unreadable: true}}, message: "cannot read " + bitnamiDir},
		"it was mounted one level up":     {volumes: bitnamiDir, disk: fakeDisk{bitnamiDir + "/data": ownData(true)}, message: "pass --data-dir " + bitnamiDir + "/data"},
		"it has moved to an unknown path": {volumes: "/persist", disk: fakeDisk{"/persist/data": ownData(true)}, dir: deployed, message: "pass --data-dir /persist/data "},
		"where release 0.9.0 says":        {volumes: volume, disk: fakeDisk{volume + "/a.etcd": ownData(true)}, message: "pass --data-dir " + volume + "/a.etcd"},
	} {
		m := container{volumes: strings.Fields(tc.volumes), workDir: "/"}.machine(tc.disk)
		m.Mounts[len(m.Mounts)-1].ReadOnly = tc.readOnly
		s := tc.settings
		s.Name, s.PeerURLs, s.Deployed = "a", ownURLs, deployed
		got, err := Choose(s, m)
		if err != nil && got.Dir == deployed { // a gateway and --print-config may go on with it
			got.Dir = ""
		}
		messages := fmt.Sprint(got.Warnings, err)
		if got.Dir != tc.dir || !strings.Contains(messages, tc.message) || tc.message == "" && messages != "[] <nil>" {
			t.Errorf("%s: got %q and %s", name, got.Dir, messages)
		}
	}
}
