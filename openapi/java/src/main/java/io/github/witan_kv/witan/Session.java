package io.github.witan_kv.witan;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/** What all parts of a client share: failover between the endpoints, threads, and the things to release. */
final class Session {
    private static final System.Logger LOG = System.getLogger(Session.class.getPackageName());

    /** The limit for one attempt to release something. What is not released expires by its TTL. */
    private static final double RELEASE_TIMEOUT = 2;

    final Scope scope = new Scope(); // of everything but what is held, which close ends by its release
    final double timeout;
    final Transport transport;
    final List<Endpoint> endpoints;
    private final Workers workers = new Workers();
    private final AtomicInteger preferred = new AtomicInteger();
    private final Consumer<Exception> onError;
    private final Set<Runnable> releases = ConcurrentHashMap.newKeySet();

    Session(List<Endpoint> endpoints, SSLContext tls, Credentials credentials, double timeout, Consumer<Exception> onError) {
        this.endpoints = endpoints;
        this.timeout = timeout;
        this.onError = onError;
        transport = new Transport(tls, credentials, timeout, workers);
    }

    static void log(Exception error) {
        if (error instanceof WitanException) {
            LOG.log(System.Logger.Level.WARNING, error.toString());
        } else {
            LOG.log(System.Logger.Level.WARNING, "a callback has failed", error);
        }
    }

    /** Reports whether another endpoint may succeed after this failure. */
    static boolean isOfEndpoint(WitanException failure) {
        return failure instanceof UnavailableException || failure instanceof OutcomeUnknownException || failure instanceof CertificateException;
    }

    /** Passes on an error that has no caller to throw it to. onError takes no Error, so that is wrapped. */
    void report(Throwable error) {
        try {
            onError.accept(error instanceof Exception exception ? exception : new ExecutionException(error));
        } catch (Throwable e) { // it must not end the renewals
            LOG.log(System.Logger.Level.ERROR, "onError has failed", e);
        }
    }

    Endpoint preferred() {
        return endpoints.get(preferred.get());
    }

    /** Moves on to the next endpoint, unless another thread has done so already. */
    void demote(Endpoint endpoint) {
        int position = endpoints.indexOf(endpoint);
        preferred.compareAndSet(position, (position + 1) % endpoints.size());
    }

    Response send(Request request) {
        return send(request, scope, timeout, Time.NEVER);
    }

    /** Tries each endpoint once, for up to limit each. A write moves on only if a second copy does no harm. */
    Response send(Request request, Scope within, double limit, double deadline) {
        List<WitanException> failures = new ArrayList<>();
        boolean isUncertain = false;
        int first = preferred.get();
        for (int i = 0; i < endpoints.size(); i++) {
            double remaining = Math.min(limit, deadline - Time.now());
            if (remaining <= 0 || within.shouldStop()) {
                break;
            }
            Endpoint endpoint = endpoints.get((first + i) % endpoints.size());
            try {
                Response response = transport.send(endpoint, request, within, remaining);
                // Unlike an outage, a bad certificate does not pass by itself.
                failures.stream().filter(CertificateException.class::isInstance).forEach(this::report);
                return isUncertain ? response.asRepeated() : response;
            } catch (UnavailableException | CertificateException failure) {
                failures.add(failure);
            } catch (OutcomeUnknownException failure) {
                failures.add(failure);
                isUncertain = request.isWrite();
            } catch (AuthException failure) {
                if (!isUncertain) {
                    throw failure;
                }
                failures.add(failure); // it says nothing about the earlier copy
                break;
            }
            if (!within.shouldStop()) {
                demote(endpoint);
            }
            if (isUncertain && !request.repeatable()) {
                break;
            }
        }
        String causes = failures.isEmpty() ? "the time is up" : String.join("; ", failures.stream().map(Throwable::getMessage).toList());
        WitanException last = failures.isEmpty() ? null : failures.get(failures.size() - 1);
        if (isUncertain) {
            throw new OutcomeUnknownException("the write may or may not have been applied: " + causes, last);
        }
        within.check();
        if (failures.stream().anyMatch(CertificateException.class::isInstance)) {
            throw new CertificateException(causes, last);
        }
        throw new UnavailableException("no endpoint can serve the request: " + causes, last);
    }

    /** Repeats a write with an idempotency key until the deadline. first is Unavailable or OutcomeUnknown. */
    Response repeat(Request request, WitanException first, Scope within, double limit, double deadline) {
        WitanException failure = first;
        for (int failures = 1; Time.now() < deadline; failures++) {
            boolean isUncertain = failure instanceof OutcomeUnknownException;
            try {
                double pause = Math.min(Time.backoff(failures), limit / 2);
                within.sleep(Math.min(pause, deadline - Time.now()));
                Response response = send(request, within, limit, deadline);
                return isUncertain ? response.asRepeated() : response;
            } catch (OutcomeUnknownException e) {
                failure = e;
            } catch (UnavailableException e) {
                // It says nothing about the earlier copies.
            } catch (WitanException e) {
                throw isUncertain || within.shouldStop() ? failure : e;
            }
        }
        throw failure;
    }

    /** Sends a request that neither close nor an interrupt may cut short. */
    Response sendCleanup(Request request) {
        return send(request, Scope.cleanup(), Math.min(timeout, RELEASE_TIMEOUT), Time.NEVER);
    }

    /** Sends a DELETE, also while the client closes, and reports a failure. It returns true if the subject was gone before. */
    boolean release(Request request) {
        try {
            Response response = sendCleanup(request);
            if (response.status() == 404) {
                return !response.repeated();
            }
            response.json();
        } catch (WitanException e) {
            report(e);
        }
        return false;
    }

    /** Starts a task that ends when its scope is cancelled. Without a thread for it, it throws UnavailableException. */
    void spawn(Runnable task) {
        workers.start(() -> {
            try {
                task.run();
            } catch (ClosedException e) {
                // This is how a task ends.
            } catch (RuntimeException | Error e) {
                report(e);
            }
        });
    }

    /** Has release called at close. After close, it releases at once and throws. A second call of release must do nothing. */
    void hold(Runnable release) {
        releases.add(release);
        if (scope.isCancelled()) {
            release.run();
            scope.check();
        }
    }

    void forget(Runnable release) {
        releases.remove(release);
    }

    void close() {
        scope.cancel();
        // Otherwise a release could pass a lock to one of this client's own waiters, which is about to leave.
        transport.awaitCancelled(Time.now() + RELEASE_TIMEOUT);
        releaseAll();
        transport.close();
        workers.drain(Time.now() + timeout); // a callback may block
    }

    /** The releases run together, because each may have to wait for every endpoint. */
    private void releaseAll() {
        List<Runnable> all = List.copyOf(releases);
        CountDownLatch pending = new CountDownLatch(all.size());
        for (Runnable release : all) {
            workers.startOrRun(() -> {
                try {
                    release.run();
                } finally {
                    pending.countDown();
                }
            });
        }
        // A release may call onError, which may need a lock that this thread holds.
        double deadline = Time.now() + endpoints.size() * RELEASE_TIMEOUT + timeout;
        Scope.cleanup().block(() -> pending.await(Time.nanosUntil(deadline), TimeUnit.NANOSECONDS));
    }
}
