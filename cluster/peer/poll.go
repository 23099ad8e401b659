package peer

import (
	"context"
	"net/http"
)

// pollPath is followed by a subject, on which a member responds from its memory. It works like reportPath.
const pollPath = "/poll/"

// Poll returns what Info.Poll of another member says on a subject. The errors are those of FetchReport.
func (t *Transport) Poll(ctx context.Context, member uint64, subject string) ([]byte, error) {
	return t.fetch(ctx, member, pollPath+subject, t.admit)
}

func servePoll(t *Transport, respond func(subject string) []byte) http.HandlerFunc {
	return serveMembers(t, t.admit, func(r *http.Request, _ uint64) []byte {
		if respond == nil {
			return nil
		}
		return respond(r.PathValue("subject"))
	})
}
