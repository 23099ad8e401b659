package io.github.witan_kv.witan;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A request that waits in line: for a lock, a leadership, a job or a barrier.
 *
 * <p>The member that serves such a request renews the waiter's place, and removes it if the connection closes. A second
 * copy of the request, with the same idempotency key, takes the place over. So a waiter probes its member, and if that
 * fails, it sends a copy to the next member before it closes the old connection. A series of short polls would be
 * simpler, but each would start at the end of the line.
 *
 * <p>Only a member can say that a lock is held. So a waiter outlasts its deadline until each endpoint has had its turn.
 */
final class Waiter {
    /** A place expires after the lease's TTL, or after this time if that is shorter. */
    static final double MAX_PLACE_TTL = 15;

    /** Behind a proxy, the probes may reach other members than the request, so a copy is also sent after this time. */
    private static final double RESEND_AFTER = 25;

    private static final int MAX_COPIES = 3;

    private record Copy(Endpoint endpoint, Scope scope, double sent) {}

    /** It has either a response or an error. */
    private record Outcome(Copy copy, Response response, WitanException error) {
        boolean isGrant() {
            return response != null && (response.status() == 200 || response.status() == 201);
        }
    }

    private final Session session;
    private final Scope scope;
    private final Request request;
    private final double deadline;
    private final double probeInterval;
    private final Deque<Copy> copies = new ArrayDeque<>(); // the open requests, oldest first
    private final BlockingQueue<Outcome> outcomes = new LinkedBlockingQueue<>();
    private final Set<Endpoint> untrusted = new HashSet<>();
    private final Set<Endpoint> failed = new HashSet<>(); // those that have had their turn
    private WitanException lastFailure;
    private Copy newest;
    private int failures;

    Waiter(Session session, Scope scope, Request request, double ttl, double deadline) {
        this.session = session;
        this.scope = scope;
        this.request = request;
        this.deadline = deadline;
        probeInterval = Math.max(Math.min(ttl, MAX_PLACE_TTL) / 6, 0.25);
    }

    /** Returns the grant, or the final response of the newest copy. Without one, it throws WaitTimeoutException. */
    Response await() {
        try {
            return awaitResponse();
        } catch (WitanException e) {
            // A grant may have arrived during a probe or a pause. Dropping it would block others until it expires.
            return outcomes.stream().filter(Outcome::isGrant).findAny().orElseThrow(() -> e).response();
        } finally {
            copies.forEach(copy -> copy.scope().cancel());
        }
    }

    private Response awaitResponse() {
        sendCopy();
        while (true) {
            giveUpIfExhausted();
            Outcome outcome = nextOutcome();
            if (outcome == null) {
                probe();
                continue;
            }
            close(outcome.copy());
            if (outcome.isGrant()) {
                return outcome.response();
            }
            if (outcome.copy() != newest) {
                continue;
            }
            if (outcome.response() != null) {
                return outcome.response();
            }
            retry(outcome.error());
        }
    }

    private Outcome nextOutcome() {
        double nextProbe = Time.now() + probeInterval;
        return scope.block(() -> outcomes.poll(Time.nanosUntil(nextProbe), TimeUnit.NANOSECONDS));
    }

    private void giveUpIfExhausted() {
        boolean isLate = Time.now() >= deadline + Poller.GRACE;
        if (isLate && failed.containsAll(session.endpoints) && outcomes.isEmpty()) {
            String message = "no endpoint has responded to " + request.path() + ": " + lastFailure.getMessage();
            WitanException outage = new UnavailableException(message, lastFailure);
            session.report(outage);
            throw new WaitTimeoutException(
                    "the wait for " + request.path() + " has timed out, because no endpoint has responded", outage);
        }
    }

    /** Other threads move the preferred endpoint too, so following it alone could skip one. */
    private Endpoint nextEndpoint() {
        Endpoint preferred = session.preferred();
        if (!failed.contains(preferred)) {
            return preferred;
        }
        return session.endpoints.stream().filter(endpoint -> !failed.contains(endpoint)).findFirst().orElse(preferred);
    }

    private void noteFailure(WitanException failure) {
        failed.add(newest.endpoint());
        lastFailure = failure;
        session.demote(newest.endpoint());
    }

    private void sendCopy() {
        scope.check();
        giveUpIfExhausted();
        Copy copy = new Copy(nextEndpoint(), new Scope(scope), Time.now());
        newest = copy;
        copies.add(copy);
        if (copies.size() > MAX_COPIES) {
            close(copies.getFirst());
        }
        double remaining = Math.max(deadline - Time.now(), 0);
        boolean isEndless = remaining > Integer.MAX_VALUE; // the server cannot parse ChronoUnit.FOREVER
        Request waiting = request.with("wait", true).with("timeout", isEndless ? null : Wire.duration(remaining));
        try {
            session.spawn(() -> outcomes.add(send(copy, waiting)));
        } catch (UnavailableException noThread) {
            outcomes.add(new Outcome(copy, null, noThread));
        }
    }

    private Outcome send(Copy copy, Request waiting) {
        try {
            double limit = RESEND_AFTER * (MAX_COPIES + 1);
            return new Outcome(copy, session.transport.send(copy.endpoint(), waiting, copy.scope(), limit), null);
        } catch (WitanException e) {
            return new Outcome(copy, null, e);
        }
    }

    private void close(Copy copy) {
        copy.scope().cancel();
        copies.remove(copy);
    }

    private void probe() {
        try {
            boolean isOverdue = Time.now() >= Math.max(deadline, newest.sent()) + Poller.GRACE;
            if (isOverdue) { // whatever a probe says, which may reach another member
                throw new UnavailableException(newest.endpoint() + ": timed out");
            }
            session.transport.send(newest.endpoint(), new Request("GET", "/readyz"), scope, probeInterval);
        } catch (UnavailableException | OutcomeUnknownException | CertificateException e) {
            scope.check();
            noteFailure(e);
            if (outcomes.isEmpty()) {
                sendCopy();
            }
            return;
        }
        failures = 0;
        if (Time.now() < deadline) { // later, it could make the wait endless
            failed.clear();
        }
        double age = Time.now() - newest.sent();
        while (age > MAX_PLACE_TTL && copies.size() > 1) { // by now the newest has taken the place over
            close(copies.getFirst());
        }
        if (age > RESEND_AFTER && outcomes.isEmpty()) {
            sendCopy();
        }
    }

    private void retry(WitanException error) {
        scope.check();
        if (!Session.isOfEndpoint(error)) {
            throw error;
        }
        if (error instanceof CertificateException) {
            if (untrusted.contains(newest.endpoint())) { // no other endpoint has helped
                throw error;
            }
            untrusted.add(newest.endpoint());
            session.report(error);
        } else if (failures > 0) { // a single failure is an ordinary failover
            session.report(new UnavailableException("still waiting for " + request.path() + ": " + error.getMessage(), error));
        }
        noteFailure(error);
        scope.sleep(Math.min(Time.backoff(failures), probeInterval));
        failures++;
        sendCopy();
    }
}
