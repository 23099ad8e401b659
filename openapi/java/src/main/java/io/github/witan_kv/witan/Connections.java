package io.github.witan_kv.witan;

import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.util.HashSet;
import java.util.Set;

/**
 * The connections of a client.
 *
 * <p>Behind a load balancer, all idle connections may lead to the member that has just failed, so that each retry
 * would go there again. The JDK's client cannot drop its idle connections, so it is replaced instead. The old
 * one serves its requests to their end, and is then shut down.
 */
final class Connections {
    /** One HTTP client of the JDK. Its Connections guards the mutable fields. */
    static final class Pool {
        final HttpClient client;
        private final Set<String> reached = new HashSet<>(); // only these URLs can have idle connections
        private int requests;

        private Pool(HttpClient.Builder builder, Workers workers) {
            // An executor that throws would end the JDK's client for good.
            client = builder.executor(workers::startOrRun).build();
        }
    }

    private final HttpClient.Builder builder;
    private final Workers workers;
    private Pool current; // null after close

    Connections(HttpClient.Builder builder, Workers workers) {
        this.builder = builder;
        this.workers = workers;
        current = new Pool(builder, workers);
    }

    /** Returns the pool for one request, which must give it back. A release may come after close. */
    synchronized Pool borrow() {
        Pool pool = current != null ? current : new Pool(builder, workers);
        pool.requests++;
        return pool;
    }

    synchronized void giveBack(Pool pool) {
        pool.requests--;
        shutDownIfUnused(pool);
    }

    synchronized void noteResponse(Pool pool, Endpoint endpoint) {
        pool.reached.add(endpoint.toString());
    }

    /** Call it before giveBack. Many requests that fail together cause only one replacement. */
    synchronized void dropIdle(Pool pool, Endpoint endpoint) {
        if (pool != current || !pool.reached.contains(endpoint.toString())) {
            return;
        }
        try {
            current = new Pool(builder, workers);
        } catch (OutOfMemoryError | UncheckedIOException e) {
            // A new client needs a thread and file descriptors. The old one still works, and the next failure retries.
        }
    }

    synchronized void close() {
        Pool last = current;
        current = null;
        if (last != null) {
            shutDownIfUnused(last);
        }
    }

    private void shutDownIfUnused(Pool pool) {
        if (pool != current && pool.requests == 0) {
            pool.client.shutdown(); // waiting for the garbage collector could leave a thread behind for each failed request
        }
    }
}
