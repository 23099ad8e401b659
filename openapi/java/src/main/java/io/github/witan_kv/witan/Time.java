package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Times inside the library are seconds on the monotonic clock, so that a missing limit can be infinity. */
final class Time {
    static final double NEVER = Double.POSITIVE_INFINITY;

    private Time() {}

    static double now() {
        return System.nanoTime() / 1e9;
    }

    static double seconds(Duration duration) {
        return duration.getSeconds() + duration.getNano() / 1e9;
    }

    static double positive(Duration duration, String name) {
        if (duration.isNegative() || duration.isZero()) {
            throw new IllegalArgumentException(name + " must be positive");
        }
        return seconds(duration);
    }

    static double deadlineAfter(Duration timeout) {
        return now() + seconds(timeout);
    }

    /** The cast turns infinity into the longest wait that Java has. */
    static long nanos(double seconds) {
        return (long) (seconds * 1e9);
    }

    static long nanosUntil(double deadline) {
        return nanos(deadline - now());
    }

    /**
     * Returns the pause before a retry. The jitter keeps many clients from returning at the same moment. A single
     * failure may be the crash of one member, which the others get over in milliseconds, so its pause is short.
     */
    static double backoff(int failures) {
        double limit = failures <= 1 ? 0.1 : Math.min(0.1 * Math.pow(2, failures), 3);
        return limit * ThreadLocalRandom.current().nextDouble(0.5, 1);
    }

    static void checkDeadline(double deadline, String subject) {
        if (now() >= deadline) {
            throw new WaitTimeoutException("the wait for " + subject + " has timed out");
        }
    }
}
