package io.github.witan_kv.witan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * Single HTTP requests, made with the JDK's client.
 *
 * <p>That client drops an idle connection when the server closes it. By itself, it repeats only a failed connect, and
 * a GET whose connection closes without a response. So a write is sent at most once, unless REPEAT_ALL is set.
 *
 * <p>Each request runs the blocking send on a worker, because interrupting that closes the connection. sendAsync
 * would complete in the JVM's common pool, where the application's tasks could delay a renewal. The timeout of
 * HttpRequest is only a last resort, because it does not cover the response's body.
 */
final class Transport {
    private static final String REPEAT_ALL = "jdk.httpclient.enableAllMethodRetry";
    private static final double CONNECT_TIMEOUT = 3;

    private final Connections connections;
    private final Workers workers;
    private final Credentials credentials;
    private final Map<CountDownLatch, Scope> running = new ConcurrentHashMap<>(); // each latch opens when its exchange ends

    /** tls and credentials may be null. */
    Transport(SSLContext tls, Credentials credentials, double timeout, Workers workers) {
        String repeatAll = System.getProperty(REPEAT_ALL, "false");
        if (repeatAll.isEmpty() || Boolean.parseBoolean(repeatAll)) {
            throw new IllegalStateException("remove the system property " + REPEAT_ALL + ", with which the JDK could apply a write twice");
        }
        this.workers = workers;
        this.credentials = credentials;
        double connectTimeout = Math.min(CONNECT_TIMEOUT, timeout / 2);
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .followRedirects(HttpClient.Redirect.NEVER)
                .sslContext(GuardedContext.around(tls))
                .connectTimeout(Duration.ofNanos(Time.nanos(connectTimeout)));
        connections = new Connections(builder, workers);
    }

    /**
     * Makes one attempt, and returns any response that another member would give too. It throws
     * OutcomeUnknownException if the request may have had an effect, and otherwise UnavailableException or
     * CertificateException.
     */
    Response send(Endpoint endpoint, Request request, Scope scope, double timeout) {
        if (credentials == null) {
            return send(endpoint, request, null, scope, timeout);
        }
        return credentials.send(authorization -> send(endpoint, request, authorization, scope, timeout));
    }

    private Response send(Endpoint endpoint, Request request, String authorization, Scope scope, double timeout) {
        RequestBody body = new RequestBody(request.body());
        HttpRequest.Builder encoded = encode(endpoint, request, authorization, body);
        Connections.Pool pool = borrowPool();
        try {
            Response response = exchange(pool.client, encoded, scope, timeout);
            connections.noteResponse(pool, endpoint);
            if (isServerError(response.status())) { // a member without a quorum keeps its connections open
                connections.dropIdle(pool, endpoint);
            }
            return checkServed(endpoint, response);
        } catch (ExecutionException e) {
            connections.dropIdle(pool, endpoint);
            throw classify(endpoint, request, body, e.getCause());
        } catch (TimeoutException e) {
            connections.dropIdle(pool, endpoint);
            throw failure(body, endpoint + ": timed out", e);
        } catch (CancellationException e) {
            throw failure(body, endpoint + ": cancelled", e);
        } catch (WaitInterruptedException e) {
            throw failure(body, endpoint + ": interrupted", e);
        } finally {
            connections.giveBack(pool);
        }
    }

    /** Waits for the exchanges of cancelled scopes to end. Their connections close on their own threads. */
    void awaitCancelled(double deadline) {
        running.forEach((ended, scope) -> {
            if (scope.isCancelled()) {
                Scope.cleanup().block(() -> ended.await(Time.nanosUntil(deadline), TimeUnit.NANOSECONDS));
            }
        });
    }

    void close() {
        connections.close();
    }

    private Connections.Pool borrowPool() {
        try {
            return connections.borrow();
        } catch (OutOfMemoryError | UncheckedIOException e) {
            throw new UnavailableException("cannot start an HTTP client: " + e, e);
        }
    }

    private Response exchange(HttpClient client, HttpRequest.Builder request, Scope scope, double timeout)
            throws ExecutionException, TimeoutException {
        double deadline = Time.now() + timeout;
        FutureTask<Response> exchange = new FutureTask<>(() -> call(client, request.build(), scope));
        Runnable abort = () -> exchange.cancel(true);
        scope.add(abort);
        try {
            if (!workers.tryStart(exchange)) { // a limit of threads must not stop the renewals
                request.timeout(Duration.ofNanos(Math.max(Time.nanos(Math.min(timeout, Integer.MAX_VALUE)), 1)));
                runOnThisThread(exchange);
            }
            Response response = await(exchange, scope, deadline);
            if (response == null) { // after a pause of this process, it may have arrived, and still be unread
                double overslept = Time.now() - deadline;
                response = await(exchange, scope, Time.now() + Math.min(overslept, timeout));
            }
            if (response == null) {
                throw new TimeoutException("no response within " + Wire.duration(timeout));
            }
            return response;
        } finally {
            abort.run();
            scope.remove(abort);
        }
    }

    private Response call(HttpClient client, HttpRequest request, Scope scope) throws IOException {
        CountDownLatch ended = new CountDownLatch(1);
        running.put(ended, scope);
        try {
            HttpResponse<byte[]> reply = client.send(request, HttpResponse.BodyHandlers.ofByteArray());
            return new Response(reply.statusCode(), reply.headers(), reply.body(), false);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // it may be the caller's thread
            throw new IOException("interrupted", e);
        } finally {
            running.remove(ended);
            ended.countDown();
        }
    }

    /** The interrupt that cancels the exchange must not reach the caller, and an earlier one must not end the exchange. */
    private static void runOnThisThread(FutureTask<Response> exchange) {
        boolean wasInterrupted = Thread.interrupted();
        exchange.run();
        if (exchange.isCancelled()) {
            Thread.interrupted();
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns null after the deadline. */
    private static Response await(Future<Response> exchange, Scope scope, double deadline) throws ExecutionException {
        return scope.block(() -> {
            try {
                return exchange.get(Time.nanosUntil(deadline), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                return null;
            }
        });
    }

    private static HttpRequest.Builder encode(Endpoint endpoint, Request request, String authorization, RequestBody body) {
        HttpRequest.Builder encoded = HttpRequest.newBuilder(endpoint.resolve(request.target()));
        encoded.method(request.method(), body);
        if (request.body().length > 0) {
            encoded.header("Content-Type", request.contentType());
        }
        if (authorization != null) {
            encoded.header("Authorization", authorization);
        }
        if (!request.idempotencyKey().isEmpty()) {
            encoded.header("Idempotency-Key", request.idempotencyKey());
        }
        return encoded;
    }

    private static boolean isServerError(int status) {
        return status >= 500 && status != 501;
    }

    private static Response checkServed(Endpoint endpoint, Response response) {
        int status = response.status();
        boolean hasFailed = status == 429 || isServerError(status);
        if (!hasFailed) {
            return response;
        }
        WitanException error = response.error();
        if (error instanceof AuthException) { // too many wrong passwords
            throw error;
        }
        String message = endpoint + ": " + error.getMessage();
        // A 503 without Retry-After may come from a proxy that has passed the request on.
        boolean wasDeclined = status == 429 || (status == 503 && response.headers().firstValue("Retry-After").isPresent());
        if (wasDeclined) {
            throw new UnavailableException(message, status, error.code(), -1);
        }
        throw new OutcomeUnknownException(message, status, error.code(), -1);
    }

    private static WitanException classify(Endpoint endpoint, Request request, RequestBody body, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof GuardedEngine.LateFailure && request.isWrite() && !body.withdraw()) {
                return new OutcomeUnknownException(endpoint + ": " + cause.getMessage(), failure);
            }
            String text = String.valueOf(cause.getMessage());
            // With TLS 1.3, the server's alert about the client's certificate arrives only after the request.
            // The JDK withholds a certificate from a CA that the server does not ask for. TLS 1.2 has no alert for a
            // missing certificate, so the server then sends handshake_failure.
            boolean isRejected = cause instanceof SSLException && text.matches(".*alert: (\\w*certificate\\w*|unknown_ca|handshake_failure).*");
            if (isRejected || cause instanceof java.security.cert.CertificateException) {
                return new CertificateException(endpoint + ": " + text, failure);
            }
        }
        if (body.withdraw()) {
            return new UnavailableException(endpoint + ": cannot connect: " + failure, failure);
        }
        return new OutcomeUnknownException(endpoint + ": " + failure, failure);
    }

    private static WitanException failure(RequestBody body, String message, Throwable cause) {
        return body.withdraw() ? new UnavailableException(message, cause) : new OutcomeUnknownException(message, cause);
    }
}
