package io.github.witan_kv.witan;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** All services that the user may read. The list stays current, and during an outage it stays as it was. */
public final class ServiceCatalog implements AutoCloseable {
    /**
     * The catalog at one moment.
     *
     * @param services the instances of each service, including those that are draining. It is empty until a request
     *     has succeeded
     * @param failure why the last request has failed, in which case services may be out of date
     */
    public record Snapshot(Map<String, List<Instance>> services, Optional<WitanException> failure) {}

    private static final Request LIST = new Request("GET", "/v2/services").with("quorum", true);

    private final Poller poller;
    private final Consumer<Snapshot> onChange;
    private volatile Snapshot snapshot = new Snapshot(Map.of(), Optional.empty());
    private String view;

    ServiceCatalog(Session session, Consumer<Snapshot> onChange) {
        this.onChange = Objects.requireNonNull(onChange, "onChange");
        poller = new Poller(session, "/services/", new Scope(session.scope));
        try {
            read();
            poller.scope.check();
            session.spawn(() -> poller.follow(this::step));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns the services. It sends no request. */
    public Snapshot snapshot() {
        return snapshot;
    }

    /** Stops following. */
    @Override
    public void close() {
        poller.scope.cancel();
    }

    private void step() {
        Snapshot previous = snapshot;
        read();
        poller.scope.check();
        boolean hasFailed = snapshot.failure().isPresent();
        if (hasFailed != previous.failure().isPresent() || !snapshot.services().equals(previous.services())) {
            onChange.accept(snapshot);
        }
        if (hasFailed) {
            throw snapshot.failure().get(); // the poller reports it, and pauses
        }
    }

    private void read() {
        // After a failure, a request that waits would hide the recovery until its timeout.
        boolean waits = !poller.cluster.isEmpty() && snapshot.failure().isEmpty();
        Request next = waits ? LIST.with("waitIndex", poller.index + 1).with("view", view).with("maxStale", Poller.MAX_STALE) : LIST;
        try {
            accept(poller.read(next, waits, Time.NEVER).json());
        } catch (WitanException e) {
            snapshot = new Snapshot(snapshot.services(), Optional.of(e));
        }
    }

    private void accept(Fields listing) {
        Map<String, List<Instance>> services = new LinkedHashMap<>();
        for (Fields service : listing.objects("services")) {
            services.put(service.text("name"), service.objects("instances").stream().map(Service::instance).toList());
        }
        view = listing.text("view");
        snapshot = new Snapshot(Collections.unmodifiableMap(services), Optional.empty());
        // The user may be able to read only the listed services, and not their parent.
        services.keySet().stream().findFirst().ifPresent(name -> poller.key = "/services/" + name + "/");
    }
}
