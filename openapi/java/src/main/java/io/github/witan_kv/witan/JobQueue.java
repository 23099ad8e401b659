package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** A queue, which hands each job to one worker at a time. It need not be created first. */
public final class JobQueue {
    /** The server remembers an idempotency key for twice this time. */
    static final double MAX_REPEAT_TIME = 300;
    static final Duration APPEND_TIMEOUT = Duration.ofMinutes(1);
    private static final long MAX_RETRY_DELAY = 300;

    /** The work on one job. */
    @FunctionalInterface
    public interface Handler {
        /** Does the job, or throws to have it tried again. */
        void handle(Job job) throws Exception;
    }

    private final Session session;
    private final String path;
    private final Integer maxTries;

    JobQueue(Session session, String path, Integer maxTries) {
        this.session = session;
        this.path = path;
        this.maxTries = maxTries;
    }

    /** Adds a job or a message exactly once, and returns its ID. */
    static String append(Session session, Request request, Duration timeout) {
        double deadline = Time.now() + Math.min(Time.positive(timeout, "the timeout"), MAX_REPEAT_TIME);
        Request once = request.withNewIdempotencyKey();
        Response response;
        try {
            response = session.send(once, session.scope, session.timeout, deadline);
        } catch (OutcomeUnknownException e) {
            response = session.repeat(once, e, session.scope, session.timeout, deadline);
        }
        if (response.repeated() && response.status() >= 300) { // this says nothing about the first copy
            throw new OutcomeUnknownException("the write may or may not have been applied: " + response.error().getMessage());
        }
        if (Set.of(401, 403, 413).contains(response.status())) { // the role or the size may allow the write, but not its idempotency record
            response = session.send(request, session.scope, session.timeout, deadline);
        }
        return response.json().text("id");
    }

    /** Returns a view of the queue whose claims move a job to the failed jobs after this many attempts. */
    public JobQueue withMaxTries(int tries) {
        return new JobQueue(session, path, tries);
    }

    /**
     * Adds a job, and returns its ID. If a response is lost, it retries for up to a minute without a duplicate.
     *
     * @throws UnavailableException at once if no endpoint can serve the request. Nothing was added
     * @throws OutcomeUnknownException if no retry has succeeded
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public String push(String value) {
        return push(Wire.bytes(value), Duration.ZERO, APPEND_TIMEOUT);
    }

    /**
     * Like {@link #push(String)}, with the same errors. The job becomes ready after a delay, and the retries last for
     * up to timeout.
     *
     * @throws IllegalArgumentException unless the timeout is positive
     */
    public String push(byte[] data, Duration delay, Duration timeout) {
        String encodedDelay = delay.isZero() ? null : Wire.duration(Time.seconds(delay));
        return append(session, new Request("POST", path + "/jobs").with("delay", encodedDelay).withBody(data), timeout);
    }

    /**
     * Waits for a job. Call its finish, retry or fail.
     *
     * <p>An interrupt ends the wait. If a job is granted at that moment, it returns to the queue, and keeps its
     * attempt.
     *
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Job claim() {
        return claim(new LeaseOptions());
    }

    /**
     * Like {@link #claim()}, with a TTL or a timeout.
     *
     * @throws WaitTimeoutException after the timeout. Its status is 204 if the queue is empty, and 0 if the cluster has
     *     given no answer
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Job claim(LeaseOptions options) {
        Job job = new Job(session, new Acquisition(session, claimRequest(), options).await());
        job.start();
        job.deliver();
        return job;
    }

    /**
     * Calls handler for one job after another, and returns when the client is closed. A job is finished when handler
     * returns. Whatever handler throws is reported, even an Error, and the job returns with a delay that doubles from
     * one second.
     *
     * <p>An interrupt ends the worker. If it reaches handler, the job returns to the queue once handler has ended.
     *
     * @throws WaitInterruptedException after an interrupt
     * @throws AuthException if the user may not claim jobs
     * @throws CertificateException if no endpoint's certificate is accepted
     * @throws WitanException if the server rejects the claim for another reason
     */
    public void work(Handler handler) {
        work(new LeaseOptions(), handler);
    }

    /**
     * Like {@link #work(Handler)}, with the same errors. The timeout limits the wait for each job.
     *
     * @throws WaitTimeoutException after the timeout. Its status is 204 if the queue is empty, and 0 if the cluster has
     *     given no answer
     */
    public void work(LeaseOptions options, Handler handler) {
        work(options, () -> false, handler);
    }

    /**
     * Like {@link #work(LeaseOptions, Handler)}, with the same errors, but it also returns once stop is true. The
     * running job is finished first. A job that is granted after the stop returns to the queue, and keeps its attempt.
     *
     * <p>The worker calls stop on this thread, before each job and once a second while it waits. During an outage, it
     * can take several seconds for each endpoint to notice the stop.
     */
    public void work(LeaseOptions options, BooleanSupplier stop, Handler handler) {
        Objects.requireNonNull(handler, "handler");
        BooleanSupplier shouldStop = () -> stop.getAsBoolean() || session.scope.shouldStop();
        try {
            while (!shouldStop.getAsBoolean()) {
                Grant grant = new Acquisition(session, claimRequest(), options).poll(shouldStop);
                if (grant != null) {
                    process(new Job(session, grant), handler);
                }
            }
            session.scope.check();
        } catch (ClosedException e) {
            // This is how a worker without a stop ends.
        }
    }

    private Request claimRequest() {
        return new Request("POST", path + "/claims").with("maxTries", maxTries);
    }

    private void process(Job job, Handler handler) {
        try {
            job.start();
            if (!session.scope.shouldStop()) { // otherwise the client has just closed, or the thread was interrupted
                job.deliver();
                job.markInUse();
                run(handler, job);
            }
        } catch (ClosedException e) {
            // The client was closed before the handler began.
        } catch (WitanException e) {
            session.report(e);
        } finally {
            job.abandon(); // after an interrupt
        }
    }

    private void run(Handler handler, Job job) {
        boolean hasFailed = false;
        try {
            handler.handle(job);
        } catch (InterruptedException | WaitInterruptedException e) {
            Thread.currentThread().interrupt(); // it ends the worker
            return;
        } catch (Throwable e) { // an Error too, or one job that overflows the stack would end each worker in turn
            session.report(e);
            hasFailed = true;
        }
        if (Thread.currentThread().isInterrupted()) { // the handler may have given up, and only restored the status
            return;
        }
        if (job.hasEnded()) { // the handler has settled the job, or the client has closed
            return;
        }
        Scope untilClose = session.scope.uninterruptible();
        if (hasFailed) {
            job.retry(Math.min(Math.pow(2, job.attempt() - 1), MAX_RETRY_DELAY), untilClose);
        } else {
            job.finish(untilClose);
        }
    }
}
