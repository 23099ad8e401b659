package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/scripts/internal/drivers"
)

// subject is a row of the tables: the driver of a client, from this tree or from an earlier commit.
type subject struct {
	name      string
	driver    *drivers.Driver
	isEarlier bool
	peer      string // if it is an address, the driver calls that with python-etcd
}

// startSubjects returns each client, followed by its version at the commit -against. The caller must kill the drivers,
// also after an error.
func startSubjects(dir, url string) (all []subject, _ error) {
	earlier := filepath.Join(dir, "earlier")
	if *against != "" {
		if err := extract(*against, earlier); err != nil {
			return nil, err
		}
	}
	start := func(l drivers.Language, root, name string) error {
		// The tests leave out Java's optimizing compiler, to start sooner.
		l.Command = slices.DeleteFunc(slices.Clone(l.Command), func(arg string) bool { return arg == "-XX:TieredStopAtLevel=1" })
		d, err := drivers.Start(l, root, filepath.Join(dir, fmt.Sprint(len(all), ".log")))
		if err != nil {
			return err
		}
		all = append(all, subject{name: name, driver: d, isEarlier: root == earlier})
		if err := d.Send("open", drivers.Args{"endpoints": []string{url}}).Decode(patience, new(any)); err != nil {
			return fmt.Errorf("%s: %w\n%s", name, err, d.Log())
		}
		return nil
	}
	for _, l := range drivers.Languages() {
		if l.Name != l.Library { // asyncio comes with Python
			continue
		}
		err := start(l, ".", l.Name)
		if *against != "" {
			err = errors.Join(err, start(l, earlier, l.Name+" at "+*against))
		}
		if l.Name == "python" {
			err = errors.Join(err, start(drivers.Asyncio(), ".", "asyncio"))
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// extract writes the libraries and the drivers of a commit to dir, and builds them.
func extract(commit, dir string) error {
	script := `mkdir "$2"
		git archive "$1" openapi/python openapi/node openapi/java '*/clienttest/drivers/*' | tar -x -C "$2"
		[ -e "$2/scripts/tests" ] || ln -s . "$2/scripts/tests" # 0.11.0 has no such folder`
	if slices.ContainsFunc(drivers.Languages(), func(l drivers.Language) bool { return l.Name == "java" }) {
		script += `
			make --silent -C "$2" -f openapi/java/targets.mk bin/java`
	}
	cmd := exec.Command("bash", "-eo", "pipefail", "-c", script, "extract", commit, dir)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("building the libraries of %s: %w", commit, err)
	}
	return nil
}
