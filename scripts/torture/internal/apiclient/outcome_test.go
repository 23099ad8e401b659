package apiclient_test

import (
	"errors"
	"io"
	"testing"

	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// TestOutcome lists what each answer proves. If a write were wrongly classified as failed, the
// suite would blame a correct server.
func TestOutcome(t *testing.T) {
	node := &apiclient.Node{Key: "/a"}
	for name, c := range map[string]struct {
		answer apiclient.Answer
		err    error
		want   history.Outcome
	}{
		"set":                  {apiclient.Answer{Status: 200, Node: node}, nil, history.OK},
		"created":              {apiclient.Answer{Status: 201, Node: node}, nil, history.OK},
		"no connection":        {apiclient.Answer{}, errors.Join(apiclient.ErrNotSent, io.EOF), history.Fail},
		"connection lost":      {apiclient.Answer{}, io.ErrUnexpectedEOF, history.Unknown},
		"half an answer":       {apiclient.Answer{Status: 200}, io.ErrUnexpectedEOF, history.Unknown},
		"no key":               {apiclient.Answer{Status: 404, Code: 100}, nil, history.Fail},
		"compare failed":       {apiclient.Answer{Status: 412, Code: 101}, nil, history.Fail},
		"exists":               {apiclient.Answer{Status: 412, Code: 105}, nil, history.Fail},
		"raft internal error":  {apiclient.Answer{Status: 500, Code: 300}, nil, history.Unknown},
		"leader election":      {apiclient.Answer{Status: 500, Code: 301}, nil, history.Unknown},
		"unavailable":          {apiclient.Answer{Status: 503}, nil, history.Unknown},
		"not started yet":      {apiclient.Answer{Status: 503, Code: 300, Declined: true}, nil, history.Fail},
		"success without node": {apiclient.Answer{Status: 200}, nil, history.Unknown},
		"harmless code on 500": {apiclient.Answer{Status: 500, Code: 100}, nil, history.Unknown},
		"unknown client error": {apiclient.Answer{Status: 400, Code: 999}, nil, history.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			if got := apiclient.Outcome(c.answer, c.err); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
