package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/store/backup"
)

const (
	archiveRound  = 5 * time.Second // the default of --duration: a member saves a piece this often
	mostArchiving = 1.1             // the highest ratio that is wanted between a put's CPU time with and without an archive
	everydayRate  = 100             // puts a second
	historyRate   = 200             // writes a second of the history that a replay is compared with
)

// archiveWorkloads returns the rows of --archive.
func archiveWorkloads() (list []workload) {
	puts := func(name, label string, m measurement) {
		list = append(list, workload{name: name, label: label, series: "puts", prepare: archiveAndFill, measure: gapless(m),
			parameters: parameters{members: 1, connections: usualConnections, callers: usualConnections, keys: 10_000, valueSize: 300},
			baseline:   &baseline{server: baselineName, label: "no archive", most: mostArchiving, prepare: restartAndFill}})
	}
	for _, api := range []string{"v2", "v3"} {
		puts(fmt.Sprint(api, "-", everydayRate), fmt.Sprintf("%s: %d puts of {size} a second", api, everydayRate), steadily(everydayPuts(api)))
	}
	puts("v2", "v2: put of {size}, {connections}", load(put(keyPath)))
	puts("v3", "v3: put of {size}, {connections}", loadV3(putV3(v3Keys)))
	for _, api := range []string{"v2", "v3"} {
		list = append(list, workload{name: "history-" + api, label: api + ": replay {writes} of {size}", once: true,
			parameters: parameters{members: 1, keys: 30_000, valueSize: 300}, measure: measureHistory(api)})
	}
	for _, megabytes := range []int{200, 2000} {
		row := func(name, label string, m measurement) workload {
			return workload{name: fmt.Sprint(name, "-", megabytes), label: label + ", {keys} of {size}", series: fmt.Sprint(megabytes), once: true,
				parameters: parameters{members: 1, keys: megabytes * 250, valueSize: 4000}, prepare: fillV3(v3Keys), measure: m}
		}
		list = append(list, row("base", "a member starts and saves its base", measureBase),
			row("replay", "witan replay", measureReplay), row("restore", "witan restore", measureArchiveRestore))
	}
	return append(list, longArchiveWorkloads()...)
}

func (t *target) archiveDir() string { return filepath.Join(t.dir, "backups") }

func (t *target) archiving() bool { return len(t.Members[0].Flags) > 0 }

// restartArchiving restarts the member with --backup-continuous.
func (t *target) restartArchiving(ctx context.Context) error {
	t.Members[0].Flags = []string{"--backup-continuous", "--backup-dir", t.archiveDir()}
	return cmp.Or(t.Members[0].Stop(), t.start(ctx))
}

// awaitBase waits for the first base, and for the ordinary backup that a member makes beside it.
func (t *target) awaitBase(ctx context.Context) error {
	return t.Members[0].Await(ctx, quietTime, func(context.Context) error {
		for _, pattern := range []string{"archive/*/*/*.base", "*.wbk"} {
			if files, _ := filepath.Glob(filepath.Join(t.archiveDir(), pattern)); len(files) == 0 {
				return fmt.Errorf("there is no %s", pattern)
			}
		}
		return nil
	})
}

// beginArchive makes sure that the member archives, and has saved a base.
func (t *target) beginArchive(ctx context.Context) error {
	if t.archiving() {
		return nil
	}
	return cmp.Or(t.restartArchiving(ctx), t.awaitBase(ctx))
}

// archiveAndFill stores the keys after the restart, so that the caches are as warm as those of the baseline.
func archiveAndFill(ctx context.Context, t *target, p parameters) error {
	return cmp.Or(t.beginArchive(ctx), fillBothAPIs(ctx, t, p))
}

// restartAndFill prepares the baseline in the same steps, so that only the archive differs.
func restartAndFill(ctx context.Context, t *target, p parameters) error {
	return cmp.Or(t.Members[0].Stop(), t.start(ctx), fillBothAPIs(ctx, t, p))
}

// steadily lets the warm-up last as long as a round. The piece that is saved during the round is then full, and
// stands for the piece with the round's last writes, which is saved later. A full load needs no such warm-up: it fills
// a piece several times in a round.
func steadily(m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		u.warmUp = min(u.duration, archiveRound)
		return m(ctx, t, u)
	}
}

// gapless fails a round in which the member could not keep up, and so has saved less than it should.
func gapless(m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		s, err := m(ctx, t, u)
		if chains, _ := filepath.Glob(filepath.Join(t.archiveDir(), "archive/*/*")); err == nil && len(chains) > 1 {
			err = errors.New("the archive has a gap")
		}
		return s, err
	}
}

func everydayPuts(api string) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		w, err := t.dialLoneWriter(ctx, api, time.Second/everydayRate, u)
		if err != nil {
			return sample{}, err
		}
		defer w.close()
		return t.measure(ctx, u, w.run)
	}
}

// measureHistory returns the measurement of a replay of u.keys puts to random keys. Each put waits for the last, so it
// has a log entry of its own, as at historyRate.
func measureHistory(api string) measurement {
	return func(ctx context.Context, t *target, u turn) (s sample, err error) {
		if err := t.beginArchive(ctx); err != nil {
			return s, err
		}
		w, err := t.dialLoneWriter(ctx, api, 0, u)
		if err != nil {
			return s, err
		}
		for i := 0; i < u.keys && err == nil; i++ {
			err = w.once(ctx)
		}
		w.close()
		if err != nil {
			return s, err
		}
		if s, err = t.replay(ctx, t.archiveDir(), u.keys); err == nil {
			s.Speed = float64(u.keys) / historyRate / s.Seconds
		}
		return s, err
	}
}

// measureBase measures a member from its start until its base is saved. The memory before is that of a start
// without an archive.
func measureBase(ctx context.Context, t *target, _ turn) (s sample, err error) {
	if err := cmp.Or(t.Members[0].Stop(), t.start(ctx)); err != nil {
		return s, err
	}
	plain, err := t.observeMember(func() error { return t.settle(ctx) })
	if err := cmp.Or(err, t.restartArchiving(ctx)); err != nil {
		return s, err
	}
	s.task, err = t.observeMember(func() error { return t.awaitBase(ctx) })
	s.Before = plain.Anon
	return s, err
}

// measureReplay measures the replay of a base, and of pieces that overwrite a tenth of its keys.
func measureReplay(ctx context.Context, t *target, u turn) (sample, error) {
	err := cmp.Or(t.beginArchive(ctx), t.forEach(u.parameters, 0, u.keys/10, func(c *caller, _ uint64) error { return putV3(v3Keys)(ctx, c) }))
	if err != nil {
		return sample{}, err
	}
	return t.replay(ctx, t.archiveDir(), u.keys+u.keys/10)
}

// replay measures witan replay, and checks that the result has so many writes. It first stops the member, which
// then saves its last piece.
func (t *target) replay(ctx context.Context, from string, writes int) (s sample, err error) {
	if err := t.Members[0].Stop(); err != nil {
		return s, err
	}
	file := filepath.Join(t.dir, "replayed.wbk")
	if s.task, err = t.observeCommand(ctx, "replay", "--from", from, "--at", "latest", "--to", file); err != nil {
		return s, err
	}
	return s, errors.Join(checkWrites(file, writes), os.Remove(file))
}

// checkWrites returns an error unless the index or the revision of a backup shows so many writes.
func checkWrites(path string, writes int) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	r, err := backup.NewReader(file)
	if err != nil {
		return err
	}
	defer r.Close()
	if last := max(int(r.Info().Index), int(r.Info().Revision)); last <= writes {
		return fmt.Errorf("the replay ends at %d, after %d writes", last, writes)
	}
	return nil
}

// measureArchiveRestore measures witan restore, from the archive that measureReplay has left.
func measureArchiveRestore(ctx context.Context, t *target, _ turn) (s sample, err error) {
	m := t.Members[0]
	if m.Running() { // that row was not selected
		err = cmp.Or(t.beginArchive(ctx), m.Stop())
	}
	if err := cmp.Or(err, m.Wipe()); err != nil {
		return s, err
	}
	s.task, err = t.observeCommand(ctx, append(t.restoreArgs(m, t.archiveDir()), "--at", "latest")...)
	return s, err
}
