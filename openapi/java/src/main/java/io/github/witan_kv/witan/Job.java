package io.github.witan_kv.witan;

import java.time.Duration;

/** A claimed job. Closing it unfinished returns it to the queue. */
public final class Job extends Lease {
    private static final int MAX_REASON_BYTES = 1024;

    Job(Session session, Grant grant) {
        super(session, grant);
    }

    /** Returns the ID that push has returned. */
    public String id() {
        return grant.fields().text("job");
    }

    /** Returns 1 for the job's first claim. */
    public int attempt() {
        return (int) grant.fields().number("try");
    }

    /** Returns the value as bytes. */
    public byte[] data() {
        return grant.fields().itemData();
    }

    /**
     * Returns the value as text.
     *
     * @throws InvalidValueException if it is not UTF-8
     */
    public String value() {
        return Wire.text(data(), "the job " + id());
    }

    /**
     * Removes the job from the queue. During an outage, it retries for up to the TTL, or until the client is closed or
     * the thread is interrupted.
     *
     * @throws LeaseLostException if the job is lost, or was settled before
     * @throws UnavailableException if no attempt has reached the cluster, so that the job will run again
     * @throws OutcomeUnknownException if the write may have been applied
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public void finish() {
        finish(session.scope);
    }

    /**
     * Returns the job to the queue after a delay, or moves it to the failed jobs after its last attempt. It retries
     * like {@link #finish()}, and has the same errors.
     */
    public void retry(Duration delay) {
        retry(Time.seconds(delay), session.scope);
    }

    /** Moves the job to the failed jobs. It retries like {@link #finish()}, and has the same errors. */
    public void fail(String reason) {
        byte[] start = Wire.firstBytes(reason, MAX_REASON_BYTES);
        Object text = start.length == 0 ? "failed" : start;
        settle(grant.settleRequest().with("fail", text), session.scope);
    }

    void finish(Scope repetitions) {
        settle(grant.settleRequest(), repetitions);
    }

    void retry(double delay, Scope repetitions) {
        settle(grant.settleRequest().with("retry", Wire.duration(Math.max(delay, 0))), repetitions);
    }

    private void settle(Request request, Scope repetitions) {
        boolean wasLost = isLost();
        if (!end() || wasLost) {
            throw lostError();
        }
        double deadline = Time.now() + Math.min(grant.ttl(), JobQueue.MAX_REPEAT_TIME);
        double limit = grant.attemptLimit(session);
        Response response;
        try { // nothing may cancel the first attempt, or a job that is done would run again
            response = session.send(request, Scope.cleanup(), limit, deadline);
        } catch (UnavailableException | OutcomeUnknownException e) {
            response = session.repeat(request, e, repetitions, limit, deadline);
        }
        if (response.status() == 404) {
            throw lostError();
        }
        response.json();
    }
}
