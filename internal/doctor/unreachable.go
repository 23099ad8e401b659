package doctor

import (
	"crypto/tls"
	"errors"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/tlserror"
)

// responseError is a response that was not the expected one. It shows that some server runs.
type responseError struct{ error }

// adviceFor says what to do about a member that cannot be asked. Removing it is suggested only if
// the other members miss it too: most errors are between the one that asks and the member.
func adviceFor(m *Member, members []*Member) string {
	rejection, rejected := errors.AsType[*tlserror.RefusedError](m.err)
	heard, missed := peersOn(m, members)
	switch {
	case tlserror.IsOutOfDate(m.err):
		return "The member is running, but a certificate is expired or not yet valid. " + clockAdvice(members)
	case m.askedBy != nil && rejected:
		return "The member is running, but the TLS handshake fails. Check --peer-cert-file and --peer-trusted-ca-file on both that member and " + m.askedBy.label() + "."
	case m.askedBy != nil && heard != nil:
		return heard.label() + " has heard from it in the last few seconds. Start it if it has just stopped. " +
			"Otherwise check its load, and the network between it and " + m.askedBy.label() + "."
	case rejected && rejection.Remote:
		return "The member is running, but rejects this client's TLS handshake. Check witanctl's --cert-file and --key-file, and the member's --trusted-ca-file."
	case rejected:
		return "The member is running, but its certificate cannot be verified. Check witanctl's --ca-file, and the host names and validity dates in the member's --cert-file. " +
			"If you use a cluster key, copy the current one to the member and restart it."
	case errors.As(m.err, new(tls.RecordHeaderError)) || errors.Is(m.err, http.ErrSchemeMismatch):
		if hasClusterKey(members) {
			return "The server there does not speak TLS. Restart the member with --cluster-key and its https URLs."
		}
		return "The server there does not speak TLS. Check its --advertise-client-urls and --listen-client-urls."
	case errors.As(m.err, new(responseError)):
		return "A server answers at that address, but not with the expected response. Check the member's --advertise-client-urls, --host-whitelist and log, and any proxy in between."
	case heard != nil:
		return heard.label() + " has heard from it in the last few seconds. Start it if it has just stopped. " +
			"Otherwise check its --advertise-client-urls, and the network and proxy of this machine."
	case missed && slices.ContainsFunc(members, func(o *Member) bool { return o.State == StateReady }):
		return "The other members do not hear from it either. Start it. " + ifItExits(members) +
			" If it runs but hangs, restart it. If it is lost: witanctl member remove " + shell.Quote(m.ID)
	case m.askedBy != nil:
		return "Start it if it is not running. Otherwise check its peer URLs and the network."
	}
	return "Start it if it is not running. Otherwise check its --advertise-client-urls and the network."
}

// clockAdvice is the advice for a certificate that is refused because of its dates.
func clockAdvice(members []*Member) string {
	const advice = "Check the clocks of both machines, and synchronize them with NTP. "
	if hasClusterKey(members) {
		return advice + "The certificates that members issue themselves fail if the clocks differ by more than 30 days; the cluster key is not at fault. " +
			"If you supply a --cert-file, check its dates too."
	}
	return advice + "If the clocks are right, renew the certificate."
}

// ifItExits is the advice for a member that a start does not bring back. The others must have a quorum.
// The release comes before the directory, because an older release rejects a directory that is intact.
func ifItExits(members []*Member) string {
	const advice = "If it exits, its log says why. Depending on the cause: free disk space if the disk is full; install the other members' release if it has an older release; " +
		"if its data directory is still rejected, "
	if hasClusterKey(members) {
		return advice + "move the directory aside and start it again."
	}
	return advice + `follow "Add or replace a member" in docs/without-key.md.`
}

// peersOn returns a member that hears from m, if any, and whether one reports that it does not.
func peersOn(m *Member, members []*Member) (heard *Member, missed bool) {
	for _, other := range members {
		for _, s := range seriesOf(other.metricsText, "witan_peer_up") {
			if s.labels["peer_id"] != m.ID {
				continue
			}
			if s.value > 0 {
				return other, false
			}
			missed = true
		}
	}
	return nil, missed
}
