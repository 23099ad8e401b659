package peer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
)

// A poll is a short question that a member answers from its memory. Question and answer travel on the urgent lanes of
// the two members, so an answer proves both directions and needs no new connection.

// pollPath is followed by a subject. It works like reportPath.
const pollPath = "/poll/"

// The subjects that this package answers itself. They are part of the peer protocol.
const (
	presenceSubject = "presence"
	fitnessSubject  = "fitness"
)

// pollMessage is the payload of a framePoll or a frameAnswer.
type pollMessage struct {
	ID      uint64 `json:"id"` // random, so that an answer to an earlier process matches nothing
	Subject string `json:"subject,omitempty"`
	Answer  []byte `json:"answer,omitempty"`
	Rank    string `json:"rank,omitempty"` // the sender's, as in a handshake
}

// pollID names a poll that waits for its answer.
type pollID struct{ member, id uint64 }

// fitness is the answer on fitnessSubject.
type fitness struct {
	InSync  bool `json:"inSync"`
	Resting bool `json:"resting"`
}

var errLaneEnded = errors.New("peer: the connection broke before the member responded")

// Check returns nil if a member responds now. The two also exchange their ranks. If ctx has no deadline, it
// waits for two seconds. Unlike Probe, it needs no new connection.
func (t *Transport) Check(ctx context.Context, member uint64) error {
	_, err := t.poll(ctx, member, presenceSubject)
	return err
}

// Examine is Check, and also returns Info.InSync and Info.Resting of the member.
func (t *Transport) Examine(ctx context.Context, member uint64) (inSync, resting bool, err error) {
	answer, err := t.poll(ctx, member, fitnessSubject)
	var f fitness
	if err == nil {
		err = json.Unmarshal(answer, &f)
	}
	return f.InSync, f.Resting, err
}

// Poll returns what Info.Poll of another member says on a subject. The errors are those of FetchReport.
func (t *Transport) Poll(ctx context.Context, member uint64, subject string) ([]byte, error) {
	if t.Link(member).Err != nil { // the peer port responds before raft connections are accepted
		return t.fetch(ctx, member, pollPath+subject, t.admit)
	}
	answer, err := t.poll(ctx, member, subject)
	if err == nil && answer == nil {
		return nil, ErrNotServing
	}
	return answer, err
}

// poll asks a member on a lane. If the lane turns out to be broken, it asks once more.
func (t *Transport) poll(ctx context.Context, member uint64, subject string) ([]byte, error) {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, dialTimeout)
		defer cancel()
	}
	question, answers := pollMessage{ID: rand.Uint64(), Subject: subject}, make(chan []byte, 1) //nolint:gosec // the id is no secret
	t.polls.Store(pollID{member, question.ID}, answers)
	defer t.polls.Delete(pollID{member, question.ID})
	for range 2 {
		conn, err := t.remote(member).connect(ctx, urgentLane)
		if err != nil {
			return nil, err
		}
		go conn.write(ctx, t.pollFrame(framePoll, question))
		select {
		case answer := <-answers:
			return answer, nil
		case <-ctx.Done():
			return nil, fmt.Errorf("peer: %s: %w", conn.url, context.Cause(ctx))
		case <-conn.gone:
		}
	}
	return nil, errLaneEnded
}

func (t *Transport) pollFrame(kind byte, m pollMessage) []byte {
	if ranks := t.cfg.Dialer.Ranks; ranks != nil {
		m.Rank = ranks.Report()
	}
	payload, _ := json.Marshal(m) // numbers and strings cannot fail
	return newFrame(kind, payload)
}

// receivePoll handles a framePoll or a frameAnswer without blocking.
func (t *Transport) receivePoll(member uint64, kind byte, payload []byte) error {
	var m pollMessage
	if err := json.Unmarshal(payload, &m); err != nil {
		return fmt.Errorf("peer: a malformed poll: %w", err)
	}
	t.cfg.Dialer.Ranks.Hear(member, m.Rank)
	if kind == framePoll {
		go t.answer(member, m)
	} else if answers, waits := t.polls.LoadAndDelete(pollID{member, m.ID}); waits {
		answers.(chan []byte) <- m.Answer
	}
	return nil
}

func (t *Transport) answer(member uint64, question pollMessage) {
	m := pollMessage{ID: question.ID}
	switch info := t.info.Load(); {
	case info == nil || question.Subject == presenceSubject:
	case question.Subject == fitnessSubject:
		m.Answer, _ = json.Marshal(fitness{info.InSync != nil && info.InSync(), info.Resting != nil && info.Resting()})
	case info.Poll != nil:
		m.Answer = info.Poll(question.Subject)
	}
	ctx, cancel := context.WithTimeout(t.ctx, writeTimeout)
	defer cancel()
	if conn, err := t.remote(member).connect(ctx, urgentLane); err == nil {
		conn.write(ctx, t.pollFrame(frameAnswer, m))
	}
}

func servePoll(t *Transport, respond func(subject string) []byte) http.HandlerFunc {
	return serveMembers(t, t.admit, func(r *http.Request, _ uint64) []byte {
		if respond == nil {
			return nil
		}
		return respond(r.PathValue("subject"))
	})
}
