package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A lock or a leadership. It is renewed until you close it.
 *
 * <p>Stop working when it is lost. A paused program can miss that moment, so fence your writes: send {@link #token} to
 * the other system, or begin a batch with {@link #check}.
 */
public sealed class Lease implements AutoCloseable permits Job {
    final Session session;
    final Grant grant;
    private final Scope scope = new Scope(); // cancelled when the lease is lost or has ended
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Runnable releaseAtClose = this::releaseAtClose;
    private volatile double renewed; // when the last successful renewal was sent
    private volatile boolean isDelivered; // until then, ending it does not use up an attempt of a job
    private volatile boolean isInUse;

    Lease(Session session, Grant grant) {
        this.session = session;
        this.grant = grant;
        renewed = grant.sent();
    }

    static Lease acquire(Session session, Request request, LeaseOptions options) {
        Lease lease = new Lease(session, new Acquisition(session, request, options).await());
        lease.start();
        return lease;
    }

    /** Returns the fencing token, which is higher for each later holder. */
    public long token() {
        return grant.fields().number("token");
    }

    /** Returns an operation that makes a batch fail unless this lease is still held. */
    public Op check() {
        return new Op(grant.fields().object("check").json());
    }

    /** Reports whether somebody else may soon hold the lease. It reads the clock, so it is right at once after a pause. */
    public boolean isLost() {
        if (remaining() <= 0) {
            scope.cancel();
        }
        return scope.isCancelled();
    }

    /**
     * Waits until the lease is lost or closed.
     *
     * @throws WaitInterruptedException if the thread is interrupted
     */
    public void awaitLost() {
        awaitLostUntil(Time.NEVER);
    }

    /**
     * Waits until the lease is lost or closed, and returns false if the timeout passes first.
     *
     * @throws WaitInterruptedException if the thread is interrupted
     */
    public boolean awaitLost(Duration timeout) {
        return awaitLostUntil(Time.deadlineAfter(timeout));
    }

    /**
     * Gives the lease up. A second call does nothing. If the release fails, that is reported, and the lease expires by
     * its TTL.
     *
     * @throws LeaseLostException if the lease was lost before
     */
    @Override
    public void close() {
        boolean wasLost = isLost();
        if (!end()) {
            return;
        }
        boolean wasRevoked = session.release(grant.releaseRequest());
        if (wasLost || wasRevoked) {
            throw lostError();
        }
    }

    void start() {
        session.hold(releaseAtClose);
        try {
            session.spawn(this::keepAlive);
        } catch (UnavailableException noThread) {
            abandon();
            throw noThread;
        }
    }

    /** Says that the program receives the lease. */
    void deliver() {
        isDelivered = true;
    }

    /** Says that a handler relies on the lease, so that closing the client is a mistake worth a report. */
    void markInUse() {
        isInUse = true;
    }

    void abandon() {
        if (end()) {
            giveUp();
        }
    }

    /** Stops the renewals, and reports whether this is the first call. */
    boolean end() {
        boolean isFirst = ended.compareAndSet(false, true);
        scope.cancel();
        session.forget(releaseAtClose);
        return isFirst;
    }

    boolean hasEnded() {
        return ended.get();
    }

    LeaseLostException lostError() {
        return new LeaseLostException("the lease " + grant.fields().text("key") + " was lost");
    }

    private void releaseAtClose() {
        boolean wasLost = isLost();
        if (!end()) {
            return;
        }
        giveUp();
        if (isInUse && !wasLost) {
            String key = grant.fields().text("key");
            session.report(new LeaseLostException("the client was closed while the lease " + key + " was in use"));
        }
    }

    private void giveUp() {
        if (isDelivered) {
            session.release(grant.releaseRequest());
        } else {
            grant.handBack(session);
        }
    }

    private double remaining() {
        return renewed + Grant.LOST_AFTER * grant.ttl() - Time.now();
    }

    private boolean awaitLostUntil(double deadline) {
        while (!isLost()) {
            double patience = deadline - Time.now();
            if (patience <= 0) {
                return false;
            }
            scope.await(Math.min(patience, remaining()));
        }
        return true;
    }

    private void keepAlive() {
        renewUntilLost();
        scope.cancel();
        if (!hasEnded()) {
            session.report(lostError());
        }
    }

    private void renewUntilLost() {
        int failures = 0;
        while (true) {
            double pause = failures == 0
                    ? renewed + Grant.RENEW_AFTER * grant.ttl() - Time.now()
                    : Math.min(Time.backoff(failures - 1), Grant.RENEWAL_TIMEOUT * grant.ttl() / 2);
            if (awaitLostUntil(Time.now() + pause)) {
                return;
            }
            double sent = Time.now();
            try {
                boolean exists = grant.renew(session, scope, Time.now() + remaining());
                if (!exists || isLost()) {
                    return;
                }
                renewed = sent;
                failures = 0;
            } catch (WitanException e) {
                if (scope.isCancelled()) {
                    return;
                }
                session.report(e);
                failures++;
            }
        }
    }
}
