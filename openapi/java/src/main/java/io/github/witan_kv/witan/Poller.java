package io.github.witan_kv.witan;

/** Long polls that survive failures, and never go back to an older state. One thread at a time uses a poller. */
final class Poller {
    /** A frozen member is left after POLL_TIME + GRACE, so even two of them cost less than the promised 35 s. */
    private static final double POLL_TIME = 10;
    static final double GRACE = 5;

    /** The maxStale of a poll. A member that is cut off for this long fails the poll, instead of staying silent. */
    static final String MAX_STALE = "10s";

    private static final int INDEX_NOT_REACHED = 203;

    final Session session;
    final Scope scope;
    String key; // the user must be able to read it, or a wiped cluster goes unnoticed
    long index; // the newest that was seen
    String cluster = ""; // empty before the first response, and after the cluster was replaced
    private int failures;

    Poller(Session session, String key, Scope scope) {
        this.session = session;
        this.key = key;
        this.scope = scope;
    }

    /** Sends a request once. It throws UnavailableException for a state that is older than one seen before. */
    Response read(Request request, boolean waits, double deadline) {
        double limit = session.timeout;
        Request timed = request;
        if (waits) {
            double wait = Math.min(POLL_TIME, Math.max(deadline - Time.now(), 0.001));
            timed = request.with("wait", true).with("timeout", Wire.duration(wait));
            limit = wait + GRACE;
        }
        Response response = session.send(timed, scope, limit, deadline + GRACE);
        advance(response, deadline);
        failures = 0;
        return response;
    }

    /** Like read, but it reports an outage and retries until the deadline. */
    Response poll(Request request, boolean waits, double deadline) {
        while (true) {
            try {
                if (failures > 0) {
                    checkNotWiped(deadline);
                }
                return read(request, waits, deadline);
            } catch (UnavailableException e) {
                session.report(e);
                failures++;
                scope.sleep(Math.min(Time.backoff(failures), deadline - Time.now()));
                Time.checkDeadline(deadline, key);
            }
        }
    }

    /** Calls step until the scope is cancelled. It reports every error, and goes on after a pause. */
    void follow(Runnable step) {
        int failedSteps = 0;
        while (!scope.isCancelled()) {
            try {
                step.run();
                failedSteps = 0;
            } catch (RuntimeException | Error e) {
                Thread.interrupted(); // a callback may have set the status, and only the scope ends a follower
                scope.check();
                session.report(e);
                failedSteps++;
                scope.sleep(Time.backoff(failedSteps));
            }
        }
    }

    private void advance(Response response, double deadline) {
        if (response.status() >= 300 && response.status() != 404) {
            return;
        }
        String id = response.headers().firstValue("X-Etcd-Cluster-Id").orElse(cluster);
        if (!cluster.isEmpty() && !cluster.equals(id)) {
            throw replaced("its ID has changed from " + cluster + " to " + id);
        }
        if (response.index() < index) {
            checkNotWiped(deadline);
            session.demote(session.preferred());
            throw new UnavailableException("a member is behind: it is at index " + response.index() + ", and this client has seen " + index);
        }
        cluster = id;
        index = response.index();
    }

    /** A wiped cluster keeps its ID. It differs from a lagging member in that a quorum does not know the index. */
    private void checkNotWiped(double deadline) {
        Request request = Keys.probe(key).with("atIndex", index);
        Response response = session.send(request, scope, session.timeout, deadline + GRACE);
        if (response.status() == 400 && response.error().code() == INDEX_NOT_REACHED) {
            throw replaced("it has not reached the index " + index + ", which this client has seen");
        }
    }

    private ClusterReplacedException replaced(String evidence) {
        cluster = "";
        index = 0;
        return new ClusterReplacedException("the cluster of " + key + " was replaced: " + evidence);
    }
}
