package io.github.witan_kv.witan;

import com.google.gson.Gson;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/** An instance that stays registered until you close it. After an outage, it registers again by itself. */
public final class Registration implements AutoCloseable {
    private static final double DOWN_REPORT_SECONDS = 3600; // a member keeps the report for a day
    private static final int MAX_REASON_BYTES = 256;

    private final Session session;
    private final String address;
    private final double ttl;
    private final Request request;
    private final Scope scope = new Scope();
    private final Object renewing = new Object(); // held during a renewal
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Runnable releaseAtClose = this::close;
    private volatile boolean isPending;

    // Guarded by renewing.
    private Request downReport; // null while the instance is up
    private double nextReport;

    Registration(Session session, String service, String address, InstanceOptions options) {
        this.session = session;
        this.address = address;
        ttl = options.ttl;
        Map<String, Object> fields = Map.of("address", address, "weight", options.weight, "tags", options.tags, "meta", options.meta);
        request = new Request("PUT", "/v2/services/" + Wire.namePath(service) + "/" + Wire.namePath(address.replace('/', '_')))
                .with("ttl", Wire.duration(ttl))
                .withBody(Wire.bytes(new Gson().toJson(fields)))
                .asRepeatable();
        Optional<WitanException> notice = sendFirst(service);
        session.hold(releaseAtClose);
        try {
            session.spawn(this::keepAlive);
        } catch (UnavailableException noThread) {
            close();
            throw noThread;
        }
        notice.ifPresent(session::report);
    }

    /** Reports whether the registration began during an outage, and the cluster has not confirmed it yet. */
    public boolean isPending() {
        return isPending;
    }

    /** Leaves an outage to the renewals, and returns what there is to report. */
    private Optional<WitanException> sendFirst(String service) {
        try {
            return warningOf(session.send(request).json());
        } catch (UnavailableException | OutcomeUnknownException outage) {
            if (session.scope.shouldStop()) {
                throw outage;
            }
            isPending = true;
            String message = "cannot register " + service + " yet, and will keep trying: " + outage.getMessage();
            return Optional.of(new UnavailableException(message, outage));
        }
    }

    private static Optional<WitanException> warningOf(Fields fields) {
        String warning = fields.text("warning");
        return warning.isEmpty() ? Optional.empty() : Optional.of(new WitanException(warning));
    }

    /**
     * Unlists the instance until you call {@link #markUp}, and shows it as down. Unlike {@link #close}, this keeps a
     * drain. If the request fails, that is reported, and it is repeated in the background.
     *
     * @param reason a text without secrets, which everybody who may read the service can see. It is shortened to one
     *     line of 256 bytes
     */
    public void markDown(String reason) {
        byte[] body = Wire.bytes(new Gson().toJson(Map.of("address", address, "reason", shorten(reason))));
        change(new Request("PUT", request.path() + "/down").withBody(body).asRepeatable());
    }

    /** Lists the instance again. If the request fails, that is reported, and it is repeated in the background. */
    public void markUp() {
        change(null);
    }

    /** A member rejects a reason that is empty, too long, or has control characters. */
    private static String shorten(String reason) {
        String line = Arrays.stream(reason.split("\\p{Cc}")).filter(part -> !part.isEmpty()).collect(Collectors.joining(" "));
        byte[] start = Wire.firstBytes(line, MAX_REASON_BYTES);
        return start.length == 0 ? "failed" : new String(start, StandardCharsets.UTF_8);
    }

    private void change(Request report) {
        synchronized (renewing) {
            if (closed.get()) {
                return;
            }
            downReport = report;
            nextReport = Double.NEGATIVE_INFINITY;
            try {
                sendState(Scope.cleanup());
            } catch (WitanException e) {
                session.report(e);
            }
        }
    }

    /** Renews the instance, or reports it as down if that is due. The caller holds renewing. */
    private void sendState(Scope within) {
        double timeout = Math.min(Grant.RENEWAL_TIMEOUT * ttl, session.timeout);
        if (downReport == null) {
            Fields fields = session.send(request, within, timeout, Time.NEVER).json();
            if (isPending) {
                isPending = false;
                warningOf(fields).ifPresent(session::report);
            }
            return;
        }
        if (Time.now() < nextReport) {
            return;
        }
        session.send(downReport, within, timeout, Time.NEVER).json();
        nextReport = Time.now() + DOWN_REPORT_SECONDS;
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
        int failures = isPending ? 1 : 0;
        while (true) {
            scope.sleep(failures == 0 ? interval : Math.min(Time.backoff(failures), interval));
            try {
                synchronized (renewing) {
                    sendState(scope);
                }
                failures = 0;
            } catch (WitanException e) {
                scope.check();
                boolean isOutage = e instanceof UnavailableException || e instanceof OutcomeUnknownException;
                if (!isPending || !isOutage) { // the constructor has reported that outage
                    session.report(e);
                }
                failures++;
            }
        }
    }
}
