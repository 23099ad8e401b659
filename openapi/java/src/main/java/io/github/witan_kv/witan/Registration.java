package io.github.witan_kv.witan;

import com.google.gson.Gson;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** An instance that stays registered until you close it. After an outage, it registers again by itself. */
public final class Registration implements AutoCloseable {
    private final Session session;
    private final double ttl;
    private final Request request;
    private final Scope scope = new Scope();
    private final Object renewing = new Object(); // held during a renewal
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Runnable releaseAtClose = this::close;

    Registration(Session session, String service, String address, InstanceOptions options) {
        this.session = session;
        ttl = options.ttl;
        Map<String, Object> fields = Map.of("address", address, "weight", options.weight, "tags", options.tags, "meta", options.meta);
        request = new Request("PUT", "/v2/services/" + Wire.namePath(service) + "/" + Wire.namePath(address.replace('/', '_')))
                .with("ttl", Wire.duration(ttl))
                .withBody(Wire.bytes(new Gson().toJson(fields)))
                .asRepeatable();
        String warning = session.send(request).json().text("warning");
        session.hold(releaseAtClose);
        try {
            session.spawn(this::keepAlive);
        } catch (UnavailableException noThread) {
            close();
            throw noThread;
        }
        if (!warning.isEmpty()) {
            session.report(new WitanException(warning));
        }
    }

    /**
     * Removes the instance. A second call does nothing. If the request fails, that is reported, and the instance
     * expires by its TTL.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        scope.cancel();
        session.forget(releaseAtClose);
        synchronized (renewing) { // a later renewal would register the instance again
            session.release(new Request("DELETE", request.path()).asRepeatable());
        }
    }

    private void keepAlive() {
        double interval = Grant.RENEW_AFTER * ttl;
        int failures = 0;
        while (true) {
            scope.sleep(failures == 0 ? interval : Math.min(Time.backoff(failures), interval));
            try {
                synchronized (renewing) {
                    session.send(request, scope, Math.min(Grant.RENEWAL_TIMEOUT * ttl, session.timeout), Time.NEVER).json();
                }
                failures = 0;
            } catch (WitanException e) {
                scope.check();
                session.report(e);
                failures++;
            }
        }
    }
}
