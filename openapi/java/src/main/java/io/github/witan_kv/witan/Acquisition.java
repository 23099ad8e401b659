package io.github.witan_kv.witan;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** The wait for one lease that is certain to last for most of its TTL. If the wait fails, it holds nothing. */
final class Acquisition {
    /** A grant that takes longer than this share of its TTL is renewed before the holder starts. */
    private static final double PROMPT = 0.05;

    /** How long a request may wait if the caller may stop, and so how long a stop takes. */
    private static final double STOP_POLL = 1;

    private final Session session;
    private final double ttl;
    private final double deadline;
    private final AtomicBoolean isUndone = new AtomicBoolean();

    // close reads these on another thread.
    private volatile Request request;
    private volatile Grant unconfirmed;
    private volatile boolean isUnanswered; // a request was sent, and may have been granted without our knowledge

    Acquisition(Session session, Request base, LeaseOptions options) {
        this.session = session;
        ttl = options.ttl;
        deadline = Time.now() + options.timeout;
        request = base.with("ttl", Wire.duration(ttl)).withNewIdempotencyKey();
    }

    /** At an interrupt, it cancels the request, and hands back a grant that was already on its way. */
    Grant await() {
        return acquire(session.scope, Time.NEVER, () -> false);
    }

    /**
     * Looks at the stop only between short requests, hands back a grant that arrives after it, and then returns null.
     * That suits only workers, which have no place in line to lose. Unlike a cancellation, it leaves nothing in doubt.
     */
    Grant poll(BooleanSupplier stop) {
        return acquire(session.scope.uninterruptible(), STOP_POLL, stop);
    }

    /** If the client is closed, close undoes the wait, because the process may not outlive that call. */
    private Grant acquire(Scope scope, double pollTime, BooleanSupplier stop) {
        scope.check();
        Runnable undo = this::undo;
        session.hold(undo);
        Grant grant = null;
        try {
            grant = askUntilStopped(scope, pollTime, stop);
            return grant;
        } catch (WitanException e) {
            if (!scope.shouldStop()) {
                isUnanswered = false; // a recall would fail in the same way
            }
            throw e;
        } finally {
            if (!session.scope.isCancelled()) {
                if (grant == null) {
                    undo();
                }
                session.forget(undo);
            }
        }
    }

    private Grant askUntilStopped(Scope scope, double pollTime, BooleanSupplier stop) {
        while (!stop.getAsBoolean()) {
            double until = Math.min(deadline, Time.now() + pollTime);
            Grant grant;
            try {
                grant = ask(scope, until);
            } catch (WaitTimeoutException e) {
                if (until == deadline) {
                    throw e;
                }
                continue;
            }
            if (grant != null) {
                return stop.getAsBoolean() ? null : grant;
            }
            Time.checkDeadline(deadline, request.path());
        }
        return null;
    }

    /** Returns null if the request must be repeated. */
    private Grant ask(Scope scope, double until) {
        double sent = Time.now();
        isUnanswered = true;
        Response response = new Waiter(session, scope, request, ttl, until).await();
        if (response.status() == 204 || response.status() == 409) {
            isUnanswered = false;
            throw new WaitTimeoutException("the wait for " + request.path() + " has timed out", response.status(), 0, -1);
        }
        if (response.status() == 410) { // an earlier copy was granted a lease, which has expired since
            isUnanswered = false;
            request = request.withNewIdempotencyKey();
            return null;
        }
        Grant grant = accept(response, sent);
        scope.check();
        return Time.now() - sent <= PROMPT * ttl ? grant : grant.confirm(session, scope);
    }

    private Grant accept(Response response, double sent) {
        Fields fields = response.json();
        unconfirmed = new Grant(request.path() + "/" + Wire.namePath(fields.text("id")), fields, ttl, sent);
        isUnanswered = false;
        return unconfirmed;
    }

    private void undo() {
        if (isUndone.getAndSet(true)) {
            return;
        }
        if (isUnanswered) {
            recall();
        }
        if (unconfirmed != null) {
            unconfirmed.handBack(session);
        }
    }

    /** Asks for the grant of a cancelled request, with a copy that does not wait. Otherwise its TTL would end it. */
    private void recall() {
        boolean isClaim = request.path().startsWith("/v2/queues/");
        try {
            accept(session.sendCleanup(isClaim ? request.with("recall", true) : request), Time.now());
        } catch (WitanException e) {
            // The usual answer is that nothing was granted.
        }
    }
}
