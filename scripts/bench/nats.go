package main

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// natsBinary is where Debian's package nats-server puts the server.
const natsBinary = "/usr/sbin/nats-server"

// natsArgs returns the command line of a member of a NATS cluster with JetStream, which keeps its defaults.
func natsArgs(m *procs.Member) []string {
	port := regexp.MustCompile(`\d+$`).FindString(m.Client)
	routes := regexp.MustCompile(`\w+=http`).ReplaceAllString(m.Initial, "nats")
	return []string{"--name", m.Name, "--addr", "127.0.0.1", "--port", port, "--jetstream", "--store_dir", m.DataDir,
		"--cluster_name", sharedName, "--cluster", "nats://" + procs.Address(m.Peer), "--routes", routes}
}

// natsClient is a connection to one member.
type natsClient struct {
	conn   *nats.Conn
	stream nats.JetStreamContext
	// jobs serves all fetches. The package jetstream would subscribe anew for each, which costs the servers more.
	jobs *nats.Subscription
}

func dialNATS(addr string, timeout time.Duration) (*natsClient, error) {
	conn, err := nats.Connect(addr, nats.NoReconnect(), nats.Timeout(timeout))
	if err != nil {
		return nil, err
	}
	stream, err := conn.JetStream(nats.MaxWait(timeout))
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &natsClient{conn: conn, stream: stream}, nil
}

// createNATSQueue creates a work queue on disk and its consumer, unless they exist. It fails until the cluster has formed.
func createNATSQueue(addr string, replicas int) error {
	c, err := dialNATS(addr, time.Second)
	if err != nil {
		return err
	}
	defer c.conn.Close()
	_, err = c.stream.AddStream(&nats.StreamConfig{Name: sharedName, Retention: nats.WorkQueuePolicy, Storage: nats.FileStorage, Replicas: replicas})
	if err == nil {
		_, err = c.stream.AddConsumer(sharedName, &nats.ConsumerConfig{Durable: sharedName, AckPolicy: nats.AckExplicitPolicy, MaxAckPending: -1})
	}
	return err
}

// natsJobs returns the measurement of connections that each add, fetch and acknowledge n jobs at a time.
func natsJobs(n int) measurement {
	return perJob(n, func(ctx context.Context, t *target, u turn) (sample, error) {
		var all []*natsClient
		var callers []*caller
		for i := range u.connections {
			c, err := dialNATS(t.addrs()[i%u.members], requestTimeout)
			if err != nil {
				return sample{}, err
			}
			defer c.conn.Close()
			if c.jobs, err = c.stream.PullSubscribe("", sharedName, nats.Bind(sharedName, sharedName)); err != nil {
				return sample{}, err
			}
			all, callers = append(all, c), append(callers, &caller{number: i})
		}
		value := []byte(randomValue(u.valueSize))
		return t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			return repeat(ctx, callers, func(ctx context.Context, c *caller) error {
				if err := all[c.number].add(ctx, value, n); err != nil {
					return fmt.Errorf("publish: %w", err)
				}
				return all[c.number].work(n)
			}, until)
		})
	})
}

// add publishes n jobs without a pause, and then waits until each is stored.
func (c *natsClient) add(ctx context.Context, value []byte, n int) (err error) {
	stored := make([]nats.PubAckFuture, n)
	for i := range stored {
		if stored[i], err = c.stream.PublishAsync(sharedName, value); err != nil {
			return err
		}
	}
	for _, s := range stored {
		select {
		case <-s.Ok():
		case err := <-s.Err():
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// work fetches and acknowledges n jobs. It lets the server confirm the last acknowledgement of each fetch.
func (c *natsClient) work(n int) error {
	for n > 0 {
		jobs, err := c.jobs.Fetch(n)
		if err != nil {
			return fmt.Errorf("fetch: %w", err)
		}
		for i, job := range jobs {
			ack := job.Ack
			if i == len(jobs)-1 {
				ack = job.AckSync
			}
			if err := ack(); err != nil {
				return fmt.Errorf("acknowledge: %w", err)
			}
		}
		n -= len(jobs)
	}
	return nil
}
