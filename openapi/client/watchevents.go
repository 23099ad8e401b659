package client

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// This file decodes the two formats of a watch's response: JSON, and the server-sent events that members write.

const eventStreamType = "text/event-stream"

// readJSON yields the events of one response. It returns io.EOF if there was none.
func (w *watcher) readJSON(conn *watchConn) error {
	atEnd := io.EOF
	for decoder := json.NewDecoder(conn); ; atEnd = nil {
		var e Event
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			return atEnd
		} else if err != nil {
			return conn.incomplete(err)
		}
		if err := w.deliverEvent(conn, e); err != nil {
			return err
		}
		if conn.checked && !w.Stream {
			return nil // etcd's streams are good only for their first event
		}
	}
}

// readServerSent yields the events of one response, and advances the position with its heartbeats.
func (w *watcher) readServerSent(conn *watchConn) error {
	for lines := bufio.NewReader(conn); ; {
		m, err := readMessage(lines)
		switch {
		case errors.Is(err, io.EOF):
			return io.EOF
		case err != nil:
			return conn.incomplete(err)
		case m.data != nil:
			var e Event
			if err := json.Unmarshal(m.data, &e); err != nil {
				return conn.incomplete(err)
			}
			if err := w.deliverEvent(conn, e); err != nil {
				return err
			}
		case m.id >= w.Since:
			w.advance(m.id)
		}
	}
}

func (w *watcher) deliverEvent(conn *watchConn, e Event) error {
	if e.Node == nil {
		return errNoNode
	}
	if err := decodeValues(e.Node, e.PrevNode); err != nil {
		return err
	}
	w.client.raiseIndex(e.Node.ModifiedIndex)
	r := &Response{Event: e, Index: indexOf(conn.resp.Header), Header: conn.resp.Header}
	if conn.serverSent && !w.Stream {
		r.Index = max(r.Index, w.reached) // as if each event had its own request
	}
	return w.deliver(r, e.Node.ModifiedIndex)
}

// message is one server-sent event. Without data, it says that all changes up to id have been sent.
type message struct {
	id      uint64
	data    []byte
	comment string
}

// readMessage fails unless the message is complete, because the id of a truncated event would pass for a heartbeat.
func readMessage(lines *bufio.Reader) (m message, _ error) {
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return m, err
		}
		line = bytes.TrimRight(line, "\r\n")
		if len(line) == 0 {
			return m, nil
		}
		field, value, _ := bytes.Cut(line, []byte(":"))
		value = bytes.TrimSpace(value)
		switch string(field) {
		case "id":
			if m.id, err = strconv.ParseUint(string(value), 10, 63); err != nil {
				return m, err
			}
		case "data":
			m.data = value
		case "":
			m.comment = string(value)
		}
	}
}

func isServerSent(resp *http.Response) bool {
	return strings.HasPrefix(resp.Header.Get("Content-Type"), eventStreamType)
}

// readGreeting reads the first of the server-sent events, which is a heartbeat unless the member rejects the watch.
// For the sake of browsers, such a rejection has the status 200.
func (c *watchConn) readGreeting() error {
	lines := bufio.NewReader(c.body)
	c.body = lines
	m, err := readMessage(lines)
	switch {
	case c.resp.Header.Get("Retry-After") != "":
		return &Error{Status: http.StatusServiceUnavailable, Message: fmt.Sprintf("%s: %s", c.endpoint, m.comment)}
	case err != nil:
		return c.incomplete(err)
	case m.data == nil:
		return nil
	}
	rejection := &Error{Status: http.StatusBadRequest}
	if err := json.Unmarshal(m.data, rejection); err != nil {
		return c.incomplete(err)
	}
	return rejection
}
