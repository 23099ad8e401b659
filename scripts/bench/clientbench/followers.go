package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/scripts/internal/drivers"
)

// changeInterval exceeds the pause that a member keeps between two reads of one directory, as real changes do.
const changeInterval = 100 * time.Millisecond

// follower follows the settings in a directory of its own.
type follower struct {
	name   string
	next   func() (arrived time.Time, _ error) // waits for the next version
	delays []float64                           // in milliseconds
}

// measureFollowers measures the time from sending a change of settings to the callback. The followers take turns.
func measureFollowers(ctx context.Context, all []subject, url string) error {
	c, err := client.New(client.Config{Endpoints: []string{url}})
	if err != nil {
		return err
	}
	defer c.Close()
	directory := func(position int) string { return fmt.Sprint("/follower-", position) }

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	followers := []*follower{followInGo(ctx, c, directory(0))}
	for _, s := range all {
		settings := s.driver.Send("settings", drivers.Args{"key": directory(len(followers))})
		followers = append(followers, &follower{name: s.name, next: func() (time.Time, error) {
			line, err := settings.Next(patience)
			if err == nil && line.Error != "" {
				err = fmt.Errorf("%s: %s", s.name, line.Message)
			}
			return line.At, err
		}})
	}
	for _, f := range followers {
		if _, err := f.next(); err != nil { // the first version
			return err
		}
	}

	pause := changeInterval / time.Duration(len(followers))
	for version := range *changes {
		for position, f := range followers {
			time.Sleep(pause)
			sent := time.Now()
			if _, err := c.Set(ctx, directory(position)+"/version", strconv.Itoa(version), nil); err != nil {
				return err
			}
			arrived, err := f.next()
			if err != nil {
				return err
			}
			f.delays = append(f.delays, arrived.Sub(sent).Seconds()*1000)
		}
	}
	fmt.Print("\n| follower | p50, ms | p99, ms |\n|---|---|---|\n")
	for _, f := range followers {
		fmt.Printf("| %s | %.1f | %.1f |\n", f.name, quantile(f.delays, 0.5), quantile(f.delays, 0.99))
	}
	return nil
}

func followInGo(ctx context.Context, c *client.Client, directory string) *follower {
	type version struct {
		arrived time.Time
		err     error
	}
	versions := make(chan version, *changes+2) // with room for the first version, and for the error at the end
	go func() {
		for _, err := range c.FollowSettings(ctx, directory, nil) {
			versions <- version{time.Now(), err}
		}
	}()
	return &follower{name: "go", next: func() (time.Time, error) {
		v := <-versions
		return v.arrived, v.err
	}}
}
