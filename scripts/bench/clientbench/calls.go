package main

import (
	"fmt"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

const callsPerRound = 1000

// repeat makes one call after another.
func (s subject) repeat(call string, count int) (seconds float64, _ error) {
	args := drivers.Args{"call": call, "count": count, "key": "/bench/key", "value": strings.Repeat("v", 100), "peer": s.peer}
	if err := s.driver.Send("repeat", args).Decode(patience, &seconds); err != nil {
		return 0, fmt.Errorf("%s: %w", s.name, err)
	}
	return seconds, nil
}

// repeatMixed makes nine gets for each set.
func (s subject) repeatMixed(count int) error {
	if _, err := s.repeat("set", count/10); err != nil {
		return err
	}
	_, err := s.repeat("get", count-count/10)
	return err
}

func measureSpeed(all []subject, url string) error {
	var callers []subject
	for _, s := range all {
		if err := s.repeatMixed(*warmUp); err != nil {
			return err
		}
		callers = append(callers, s)
	}
	if python := all[0]; python.name == "python" {
		callers = append(callers, subject{name: "python-etcd", driver: python.driver, peer: procs.Address(url)})
	}
	// The callers take turns, so that noise affects all alike. The first round is not counted.
	rates := map[string][]float64{}
	for round := range *rounds + 1 {
		for _, c := range callers {
			for _, call := range []string{"set", "get"} {
				seconds, err := c.repeat(call, callsPerRound)
				if err != nil {
					return err
				}
				if round > 0 {
					rates[c.name+call] = append(rates[c.name+call], callsPerRound/seconds)
				}
			}
		}
	}
	summary := func(samples []float64) string {
		return fmt.Sprintf("%.0f (%.0f–%.0f)", quantile(samples, 0.5), quantile(samples, 0), quantile(samples, 1))
	}
	fmt.Print("| client | gets per second | sets per second |\n|---|---|---|\n")
	for _, c := range callers {
		fmt.Printf("| %s | %s | %s |\n", c.name, summary(rates[c.name+"get"]), summary(rates[c.name+"set"]))
	}
	return nil
}

// measureMemory shows whether a client grows, which needs no comparison with an earlier commit.
func measureMemory(all []subject) error {
	fmt.Printf("\n| client | MiB at the start | after %d calls | after %d calls |\n|---|---|---|---|\n", *calls/2, *calls)
	for _, s := range all {
		if s.isEarlier {
			continue
		}
		fmt.Printf("| %s |", s.name)
		for _, count := range []int{0, *calls / 2, *calls / 2} {
			if err := s.repeatMixed(count); err != nil {
				return err
			}
			var bytes float64
			if err := s.driver.Send("memory", nil).Decode(patience, &bytes); err != nil {
				return err
			}
			fmt.Printf(" %.1f |", bytes/(1<<20))
		}
		fmt.Println()
	}
	return nil
}
