package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"time"

	"github.com/miekg/dns"
)

// Offsets in a DNS message. The client does not unpack messages, because it shares the cores with the server.
const (
	dnsAnswerCount = 6
	dnsFirstLabel  = 13
)

// queries returns the measurement of a closed loop: each socket asks for a random service when its
// last query has its response. A query that is lost or lacks an instance ends the run.
func queries(network string, qtype uint16) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		var cs clients
		defer func() { cs.close() }()
		for i := range u.connections {
			conn, err := new(net.Dialer).DialContext(ctx, network, t.dns)
			if err != nil {
				return sample{}, err
			}
			cs = append(cs, &client{conn: conn, pick: anyOf(uint64(u.keys), uint64(u.round)<<32|uint64(i))})
		}
		return t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			return cs.timed(ctx, func(c *client) error { return c.query(qtype, until) })
		})
	}
}

// query sends queries until the given time, and at least one.
func (c *client) query(qtype uint16, until time.Time) error {
	packet, err := new(dns.Msg).SetQuestion(serviceName(0)+".service.witan.", qtype).SetEdns0(1232, false).Pack()
	if err != nil {
		return err
	}
	if err := c.conn.SetDeadline(until.Add(requestTimeout)); err != nil {
		return err
	}
	conn, r, response := dns.Conn{Conn: c.conn}, request{bytes: packet}, make([]byte, 1232)
	for now, first := time.Now(), true; first || now.Before(until); first = false {
		service, _ := c.pick()
		r.setDigits(dnsFirstLabel, service)
		if _, err := conn.Write(packet); err != nil {
			return err
		}
		n, err := conn.Read(response)
		if err != nil {
			return err
		}
		if n < dnsFirstLabel || binary.BigEndian.Uint16(response[dnsAnswerCount:]) != dnsInstances {
			return fmt.Errorf("service %d: the response %x does not have %d answers", service, response[:n], dnsInstances)
		}
		received := time.Now()
		c.latency.add(received.Sub(now))
		now = received
	}
	return nil
}
