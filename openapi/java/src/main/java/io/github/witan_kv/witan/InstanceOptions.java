package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Immutable options of a registration. Each method returns a changed copy. */
public final class InstanceOptions {
    final int weight;
    final List<String> tags;
    final Map<String, String> meta;
    final double ttl;

    /** Creates the defaults: the weight 1, and a TTL of 15 seconds. */
    public InstanceOptions() {
        this(1, List.of(), Map.of(), 15);
    }

    private InstanceOptions(int weight, List<String> tags, Map<String, String> meta, double ttl) {
        this.weight = weight;
        this.tags = tags;
        this.meta = meta;
        this.ttl = ttl;
    }

    /** Sets the instance's share of the traffic. */
    public InstanceOptions weight(int share) {
        return new InstanceOptions(share, tags, meta, ttl);
    }

    /** Sets the tags, by which callers can select instances. */
    public InstanceOptions tags(String... names) {
        return new InstanceOptions(weight, List.of(names), meta, ttl);
    }

    /** Sets other facts for the callers. */
    public InstanceOptions meta(Map<String, String> facts) {
        return new InstanceOptions(weight, tags, Map.copyOf(facts), ttl);
    }

    /**
     * Sets how long the instance stays listed after a crash.
     *
     * @throws IllegalArgumentException unless the duration is positive
     */
    public InstanceOptions ttl(Duration duration) {
        return new InstanceOptions(weight, tags, meta, Time.positive(duration, "the TTL"));
    }
}
