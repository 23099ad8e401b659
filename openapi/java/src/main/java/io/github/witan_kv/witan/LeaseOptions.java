package io.github.witan_kv.witan;

import java.time.Duration;

/** Immutable options of a lock, a campaign or a claim. Each method returns a changed copy. */
public final class LeaseOptions {
    final double ttl;
    final double timeout;

    /** Creates the defaults: a TTL of 15 seconds, and no timeout. */
    public LeaseOptions() {
        this(15, Time.NEVER);
    }

    private LeaseOptions(double ttl, double timeout) {
        this.ttl = ttl;
        this.timeout = timeout;
    }

    /**
     * Sets how long the lease outlives a holder that has crashed.
     *
     * @throws IllegalArgumentException unless the duration is positive
     */
    public LeaseOptions ttl(Duration duration) {
        return new LeaseOptions(Time.positive(duration, "the TTL"), timeout);
    }

    /**
     * Limits the wait. With zero, the call does not wait in line. If members do not respond, it takes longer, because
     * each endpoint gets its turn.
     */
    public LeaseOptions timeout(Duration duration) {
        return new LeaseOptions(ttl, Math.max(Time.seconds(duration), 0));
    }
}
