package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.Iterator;

/**
 * An endless sequence of changes, messages or leaders. One thread at a time may read it, and any thread may close it.
 *
 * <p>A feed sends requests only while you wait for an item, so one that you abandon holds nothing. You can go on
 * reading after a timeout or an interrupt.
 */
public final class Feed<T> implements Iterable<T>, AutoCloseable {
    /** Sends at most one successful poll, and returns the next item, or null if there is none yet. */
    interface Source<T> {
        T fetch(double deadline);
    }

    private final Poller poller;
    private final Source<T> source;
    private ClusterReplacedException replaced; // the feed's position means nothing in the new cluster

    /** The poller must have a scope of its own, without a parent. */
    Feed(Poller poller, Source<T> source) {
        this.poller = poller;
        this.source = source;
    }

    /**
     * Waits for the next item. It reports an outage, and outlasts it.
     *
     * @throws HistoryClearedException if a watch has missed changes. Every later call throws it too
     * @throws ClusterReplacedException if the cluster was wiped or restored. Every later call throws it too
     * @throws ClosedException if the feed or the client is closed
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public T next() {
        return nextBefore(Time.NEVER);
    }

    /**
     * Like {@link #next()}, with the same errors, and with a timeout.
     *
     * @throws WaitTimeoutException after the timeout. The next call continues without a gap
     */
    public T next(Duration timeout) {
        return nextBefore(Math.max(Time.deadlineAfter(timeout), Time.now()));
    }

    /** Returns an iterator that always has a next item. It calls {@link #next()}, and throws its errors. */
    @Override
    public Iterator<T> iterator() {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return true;
            }

            @Override
            public T next() {
                return Feed.this.next();
            }
        };
    }

    /** Ends the current wait, and all later ones, with ClosedException. */
    @Override
    public void close() {
        poller.scope.cancel();
    }

    private T nextBefore(double deadline) {
        if (replaced != null) {
            throw replaced;
        }
        Runnable closeWithClient = this::close;
        poller.session.scope.add(closeWithClient); // only during the wait, so that the client keeps no abandoned feed
        try {
            while (true) {
                poller.scope.check();
                T item = source.fetch(deadline);
                if (item != null) {
                    return item;
                }
                Time.checkDeadline(deadline, poller.key);
            }
        } catch (ClusterReplacedException e) {
            replaced = e;
            throw e;
        } finally {
            poller.session.scope.remove(closeWithClient);
        }
    }

    /** Returns a poller for a feed that goes on where start has stopped. */
    static Poller pollerAfter(Poller start) {
        Poller poller = new Poller(start.session, start.key, new Scope());
        poller.cluster = start.cluster;
        poller.index = start.index;
        return poller;
    }
}
