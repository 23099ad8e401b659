package doctor

import (
	"bytes"
	"context"
	"errors"
	"sync"
)

// This file is the survey from inside a cluster, where a member gives all its answers at once.

// Answers holds a member's answers by the paths of the questions. Members send it to each other as JSON.
type Answers map[string]Answer

// Collect puts all questions to the member's own handlers. Without a quorum it takes as long as /readyz.
func Collect(ask func(Question) Answer) Answers {
	answers := Answers{}
	put := func(questions ...Question) {
		for _, q := range questions {
			answers[q.Path] = ask(q)
		}
	}
	put(readyz, selfStats, groupStats, metrics, version)
	scrape := answers[metrics.Path]
	scrape.Body = usedMetrics(scrape.Body)
	answers[metrics.Path] = scrape
	if readinessOf(answers[readyz.Path]).leaderless() {
		return answers // the rest would wait for a quorum
	}
	put(whoAmI, v3AuthStatus)
	var a access
	if answers[whoAmI.Path].decode(&a.guest) && answers[v3AuthStatus.Path].decode(&a.v3) {
		if api, _ := a.withoutAuth(); api != "" {
			put(missingKey(api))
		}
	}
	return answers
}

// usedMetrics leaves out comments, and the metrics of Go and under etcd's names, which are most of a scrape.
func usedMetrics(scrape []byte) (used []byte) {
	for line := range bytes.Lines(scrape) {
		if bytes.HasPrefix(line, []byte("witan_")) || bytes.HasPrefix(line, []byte("process_")) {
			used = append(used, line...)
		}
	}
	return used
}

// inside is an Asker whose endpoints are the ids of members. It fetches the Answers of each once.
type inside map[string]func() (Answers, error)

func newInside(ctx context.Context, list []Identity, fetch func(ctx context.Context, id string) (Answers, error)) inside {
	members := inside{}
	for _, m := range list {
		members[m.ID] = sync.OnceValues(func() (Answers, error) { return fetch(ctx, m.ID) })
	}
	return members
}

// Endpoints implements Asker.
func (inside) Endpoints(m Identity) []string { return []string{m.ID} }

// Ask implements Asker.
func (in inside) Ask(_ context.Context, id string, q Question) (Answer, error) {
	answers, err := in[id]()
	if err != nil {
		return Answer{}, err
	}
	answer, ok := answers[q.Path]
	if !ok {
		return Answer{}, errors.New("it has not answered " + q.Path)
	}
	return answer, nil
}
