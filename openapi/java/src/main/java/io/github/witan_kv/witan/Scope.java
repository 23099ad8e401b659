package io.github.witan_kv.witan;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A group of blocking calls that can be cancelled together, including those of its child scopes. */
final class Scope {
    /** A wait that can be repeated after an interrupt. */
    interface Wait<T, E extends Exception> {
        T run() throws InterruptedException, E;
    }

    private final CountDownLatch cancelled;
    private final Set<Runnable> aborts;
    private final Runnable cancelWithParent;
    private final Scope parent;
    private final boolean isInterruptible;

    Scope() {
        this(null);
    }

    Scope(Scope parent) {
        this.parent = parent;
        cancelled = new CountDownLatch(1);
        aborts = ConcurrentHashMap.newKeySet();
        cancelWithParent = this::cancel;
        isInterruptible = true;
        if (parent != null) {
            parent.add(cancelWithParent);
        }
    }

    private Scope(Scope same, boolean isInterruptible) {
        this.isInterruptible = isInterruptible;
        parent = same.parent;
        cancelled = same.cancelled;
        aborts = same.aborts;
        cancelWithParent = same.cancelWithParent;
    }

    /** Returns a scope for a cleanup, which neither close nor an interrupt may cut short. */
    static Scope cleanup() {
        return new Scope().uninterruptible();
    }

    /** Returns a view of this scope whose calls go on after an interrupt, and leave the thread's status set. */
    Scope uninterruptible() {
        return new Scope(this, false);
    }

    boolean isCancelled() {
        return cancelled.getCount() == 0 || (parent != null && parent.isCancelled());
    }

    boolean shouldStop() {
        return isCancelled() || isInterrupted();
    }

    void check() {
        if (isCancelled()) {
            throw new ClosedException("the client or the feed is closed");
        }
        if (isInterrupted()) {
            throw interrupted();
        }
    }

    /** Runs a wait, and restores the interrupt status, which InterruptedException has cleared. */
    <T, E extends Exception> T block(Wait<T, E> wait) throws E {
        boolean wasInterrupted = false;
        try {
            while (true) {
                try {
                    return wait.run();
                } catch (InterruptedException e) {
                    wasInterrupted = true;
                    if (isInterruptible) {
                        throw interrupted();
                    }
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Pauses, and reports whether the scope is cancelled. */
    boolean await(double seconds) {
        double deadline = Time.now() + seconds;
        return block(() -> cancelled.await(Time.nanosUntil(deadline), TimeUnit.NANOSECONDS));
    }

    void sleep(double seconds) {
        await(seconds);
        check();
    }

    /** Has abort called when the scope is cancelled, or now if it is. It must not block, and may be called twice. */
    void add(Runnable abort) {
        aborts.add(abort);
        if (isCancelled()) {
            aborts.remove(abort);
            abort.run();
        }
    }

    void remove(Runnable abort) {
        aborts.remove(abort);
    }

    void cancel() {
        cancelled.countDown();
        if (parent != null) {
            parent.remove(cancelWithParent);
        }
        aborts.forEach(Runnable::run);
    }

    private boolean isInterrupted() {
        return isInterruptible && Thread.currentThread().isInterrupted();
    }

    private static WaitInterruptedException interrupted() {
        return new WaitInterruptedException("the thread was interrupted");
    }
}
