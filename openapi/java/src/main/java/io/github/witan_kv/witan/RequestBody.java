package io.github.witan_kv.witan;

import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Flow;

/**
 * The body of one attempt, which also knows whether the attempt may have reached the server.
 *
 * <p>The JDK cannot write a request's head without asking for the body's length, and it asks only after it has
 * connected; GuardedEngine makes that include the TLS handshake. The type of its exception says less: even an
 * SSLHandshakeException can follow a request that the server has received.
 */
final class RequestBody implements BodyPublisher {
    private final BodyPublisher content;
    private boolean mayBeSent;
    private boolean isWithdrawn;

    RequestBody(byte[] data) {
        content = data.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(data);
    }

    /** Keeps the request from being sent, and returns false if it is too late for that. */
    synchronized boolean withdraw() {
        isWithdrawn = true;
        return !mayBeSent;
    }

    @Override
    public synchronized long contentLength() {
        if (isWithdrawn) {
            throw new CancellationException("the request was withdrawn");
        }
        mayBeSent = true;
        return content.contentLength();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
        content.subscribe(subscriber);
    }
}
