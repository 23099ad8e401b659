package io.github.witan_kv.witan;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** The instances of a service. The list stays current, and during an outage it stays as it was. */
public final class Service {
    private final String name;
    private final Request request;
    private final Poller poller;
    private volatile List<Instance> instances; // null until the first list arrives
    private volatile RuntimeException failure; // why there is no list yet
    private String view;

    Service(Session session, String name, List<String> tags) {
        this.name = name;
        Request filtered = new Request("GET", "/v2/services/" + Wire.namePath(name)).with("quorum", true);
        for (String tag : tags) {
            filtered = filtered.with("tag", tag);
        }
        request = filtered;
        poller = new Poller(session, "/services/" + name + "/", new Scope(session.scope));
        try {
            start();
            session.spawn(() -> poller.follow(this::step));
        } catch (RuntimeException e) {
            stop();
            throw e;
        }
    }

    /**
     * Returns all instances, including those that are draining.
     *
     * @throws UnavailableException until the first list arrives, or whichever other error the last request had
     */
    public List<Instance> instances() {
        if (instances == null) {
            throw failure;
        }
        return instances;
    }

    /**
     * Returns a random instance, in proportion to the weights. It sends no request.
     *
     * @throws NotFoundException if no instance accepts traffic
     * @throws UnavailableException as {@link #instances} does
     */
    public Instance pick() {
        List<Instance> current = instances();
        long total = current.stream().mapToLong(Instance::weight).sum();
        long ticket = total > 0 ? ThreadLocalRandom.current().nextLong(total) : 0;
        for (Instance instance : current) {
            ticket -= instance.weight();
            if (ticket < 0) {
                return instance;
            }
        }
        throw new NotFoundException("the service " + name + " has no instance that accepts traffic");
    }

    void stop() {
        poller.scope.cancel();
    }

    private void start() {
        try {
            step();
        } catch (UnavailableException outage) {
            // The follower tries again, and reports it.
        }
    }

    private void step() {
        try {
            read();
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
    }

    private void read() {
        boolean waits = !poller.cluster.isEmpty();
        Request next = waits ? request.with("waitIndex", poller.index + 1).with("view", view).with("maxStale", Poller.MAX_STALE) : request;
        Fields listing = poller.read(next, waits, Time.NEVER).json();
        view = listing.text("view");
        instances = listing.objects("instances").stream().map(Service::instance).toList();
    }

    static Instance instance(Fields fields) {
        return new Instance(
                fields.text("id"), fields.text("address"), fields.text("host"), (int) fields.number("port"),
                (int) fields.number("weight"), fields.texts("tags"), Map.copyOf(fields.textMap("meta")));
    }
}
