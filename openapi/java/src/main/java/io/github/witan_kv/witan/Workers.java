package io.github.witan_kv.witan;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The client's threads. They are daemons, so a client that is never closed does not keep the JVM alive.
 *
 * <p>The pool has no bound, because waiters would fill any, and then starve the renewals. The system may still have
 * one, so each caller must say what happens if no thread can be started.
 */
final class Workers {
    private final Set<Thread> threads = Collections.newSetFromMap(new WeakHashMap<>()); // guarded by this
    private final ThreadPoolExecutor pool =
            new ThreadPoolExecutor(0, Integer.MAX_VALUE, 30, TimeUnit.SECONDS, new SynchronousQueue<>(), this::newThread);

    /** Starts a task, unless the process has reached its limit of threads. */
    boolean tryStart(Runnable task) {
        try {
            pool.execute(task);
            return true;
        } catch (OutOfMemoryError e) { // "unable to create native thread"
            return false;
        }
    }

    /** Starts a task that needs a thread of its own, or throws UnavailableException. */
    void start(Runnable task) {
        if (tryStart(task)) {
            return;
        }
        // The thread that has just delivered a grant is about to become idle, and can then renew it.
        if (!Scope.cleanup().block(() -> pool.getQueue().offer(task, 1, TimeUnit.SECONDS))) {
            throw new UnavailableException("cannot start a thread: the process has reached a limit of threads or memory");
        }
    }

    /** Starts a short task, or else runs it on this thread. */
    void startOrRun(Runnable task) {
        if (!tryStart(task)) {
            task.run();
        }
    }

    /** Ends each thread as soon as it is idle. The pool is not shut down, because a late grant still needs its release. */
    void drain(double deadline) {
        pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
        try {
            for (Thread other = anotherLiveThread(); other != null && Time.now() < deadline; other = anotherLiveThread()) {
                TimeUnit.NANOSECONDS.timedJoin(other, Time.nanos(deadline - Time.now()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized Thread anotherLiveThread() {
        return threads.stream().filter(thread -> thread.isAlive() && thread != Thread.currentThread()).findAny().orElse(null);
    }

    private synchronized Thread newThread(Runnable task) {
        Thread thread = new Thread(null, task, "witan-kv", 0, false);
        thread.setDaemon(true);
        threads.add(thread);
        return thread;
    }
}
