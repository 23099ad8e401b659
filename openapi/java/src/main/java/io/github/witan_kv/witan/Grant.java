package io.github.witan_kv.witan;

/** A lease as the server has granted it. Its TTL began no earlier than sent. */
record Grant(String path, Fields fields, double ttl, double sent) {
    // Shares of the TTL.
    static final double LOST_AFTER = 0.8; // the rest is time for the holder to stop
    static final double RENEW_AFTER = 0.25;
    static final double RENEWAL_TIMEOUT = 0.2; // so that a renewal can try three members before the lease is lost

    /** Renews a grant that may have been delayed on its way. After null, repeating the request tells what is held. */
    Grant confirm(Session session, Scope scope) {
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

    /** Releases a grant that the program has never received, which does not use up an attempt of a job. */
    void handBack(Session session) {
        if (fields.has("job")) {
            session.release(settleRequest().with("unused", true));
        } else {
            session.release(releaseRequest());
        }
    }

    Request settleRequest() {
        return new Request("DELETE", path).withIdempotencyKey(Wire.namePath(fields.text("id")));
    }
}
