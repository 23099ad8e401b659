package peer

import (
	"context"
	"errors"
	"net/http"
	"net/url"
)

// hashesPath is where members compare their data. It works like reportPath. The question is in the query,
// which the proofs cover.
const hashesPath = "/hashes"

// FetchHashes returns what Info.Hashes of another member responds to a question. It gives up after a few
// seconds, or when the transport closes. The errors are those of FetchReport.
func (t *Transport) FetchHashes(member uint64, question []byte) ([]byte, error) {
	return t.fetch(t.ctx, member, hashesPath+"?of="+url.QueryEscape(string(question)), t.admitAnyBoot)
}

// admitAnyBoot is admit without the check of boot counts, on which members with different pasts disagree.
func (t *Transport) admitAnyBoot(member uint64, c *Claim) error {
	err := t.admit(member, c)
	if errors.Is(err, ErrForeignData) && c.RunsFrom(t.instance(member)) {
		return nil
	}
	return err
}

func serveHashes(t *Transport, hashes func(context.Context, uint64, []byte) []byte) http.HandlerFunc {
	return serveMembers(t, t.admitAnyBoot, func(r *http.Request, member uint64) []byte {
		if hashes == nil {
			return nil
		}
		return hashes(r.Context(), member, []byte(r.URL.Query().Get("of")))
	})
}
