package io.github.witan_kv.witan;

import java.util.function.BooleanSupplier;

/** A lease as the server has granted it. Its TTL began no earlier than sent. */
record Grant(String path, Fields fields, double ttl, double sent) {
    // Shares of the TTL.
    static final double LOST_AFTER = 0.8; // the rest is time for the holder to stop
    static final double RENEW_AFTER = 0.25;
    static final double RENEWAL_TIMEOUT = 0.2; // so that a renewal can try three members before the lease is lost
    private static final double PROMPT = 0.05; // a later grant is renewed before the holder starts

    /** How long a request may wait if the caller may stop, and so how long a stop takes. */
    private static final double STOP_POLL = 1;

    /** Waits for a lease that is certain to last for most of its TTL. */
    static Grant acquire(Session session, Request base, LeaseOptions options) {
        return acquire(session, session.scope, base, options, Time.NEVER, () -> false);
    }

    /**
     * Like acquire, but it returns null after a stop. Cancelling a request would race with its grant, which uses up an
     * attempt of the job. So each request is short and runs to its end. Unlike a lock, a queue has no line to lose.
     */
    static Grant acquireUnless(BooleanSupplier stop, Session session, Request base, LeaseOptions options) {
        return acquire(session, session.scope.uninterruptible(), base, options, STOP_POLL, stop);
    }

    private static Grant acquire(
            Session session, Scope scope, Request base, LeaseOptions options, double pollTime, BooleanSupplier stop) {
        double ttl = options.ttl;
        double deadline = Time.now() + options.timeout;
        Request request = base.with("ttl", Wire.duration(ttl)).withNewIdempotencyKey();
        Grant doubtful = null; // the caller may hold it without knowing
        try {
            while (!stop.getAsBoolean()) {
                double sent = Time.now();
                double until = Math.min(deadline, sent + pollTime);
                Response response;
                try {
                    response = checkAnswer(new Waiter(session, scope, request, ttl, until).await(), request);
                } catch (WaitTimeoutException e) {
                    if (until == deadline) {
                        throw e;
                    }
                    continue;
                }
                if (response.status() == 410) { // an earlier copy was granted a lease, which has expired since
                    request = request.withNewIdempotencyKey();
                } else {
                    Fields fields = response.json();
                    doubtful = new Grant(request.path() + "/" + Wire.namePath(fields.text("id")), fields, ttl, sent);
                    scope.check();
                    Grant certain = Time.now() - sent <= PROMPT * ttl ? doubtful : doubtful.confirm(session, scope);
                    if (certain != null) {
                        doubtful = null;
                        return certain;
                    }
                }
                Time.checkDeadline(deadline, request.path());
            }
            return null;
        } finally {
            if (doubtful != null) {
                session.release(doubtful.releaseRequest());
            }
        }
    }

    /** Throws if the server says that the lease is held, or that the queue is empty. */
    private static Response checkAnswer(Response response, Request request) {
        if (response.status() == 204 || response.status() == 409) {
            throw new WaitTimeoutException("the wait for " + request.path() + " has timed out", response.status(), 0, -1);
        }
        return response;
    }

    /** Renews a grant that may have been delayed on its way. After null, repeating the request tells what is held. */
    private Grant confirm(Session session, Scope scope) {
        double now = Time.now();
        try {
            boolean exists = renew(session, scope, now + LOST_AFTER * ttl);
            return exists ? new Grant(path, fields, ttl, now) : null;
        } catch (UnavailableException | OutcomeUnknownException e) {
            return null;
        }
    }

    /** Reports whether the lease still exists. */
    boolean renew(Session session, Scope scope, double deadline) {
        Request request = new Request("PUT", path).with("ttl", Wire.duration(ttl)).asRepeatable();
        Response response = session.send(request, scope, attemptLimit(session), deadline);
        if (response.status() == 404) {
            return false;
        }
        response.json();
        return true;
    }

    double attemptLimit(Session session) {
        return Math.min(RENEWAL_TIMEOUT * ttl, session.timeout);
    }

    /** A claim needs retry, because a plain DELETE would finish its job. */
    Request releaseRequest() {
        return fields.has("job") ? settleRequest().with("retry", 0) : new Request("DELETE", path).asRepeatable();
    }

    Request settleRequest() {
        return new Request("DELETE", path).withIdempotencyKey(Wire.namePath(fields.text("id")));
    }
}
