import com.sun.net.httpserver.HttpServer;
import io.github.witan_kv.witan.*;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.time.Duration;

/** Checks that a poll pauses briefly for a failover, and longer for an outage. It uses reflection, so as not to measure time. */
final class PauseChecks {
    private static final double[] LIMITS = {0.1, 0.4, 0.8, 1.6, 3};

    private PauseChecks() {}

    static void run() {
        try {
            checkBackoff();
            checkCountOfFailures();
        } catch (IOException | ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    private static void checkBackoff() throws ReflectiveOperationException {
        Method backoff = Class.forName("io.github.witan_kv.witan.Time").getDeclaredMethod("backoff", int.class);
        backoff.setAccessible(true);
        for (int failures = 1; failures <= LIMITS.length; failures++) {
            double pause = (double) backoff.invoke(null, failures);
            double limit = LIMITS[failures - 1];
            if (pause < limit / 2 || pause >= limit) {
                throw new AssertionError("the pause after " + failures + " failures is " + pause + " s");
            }
        }
    }

    private static void checkCountOfFailures() throws IOException, ReflectiveOperationException {
        HttpServer member = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        member.createContext("/", exchange -> {
            boolean startsWatch = exchange.getRequestURI().getPath().startsWith("/v2/keys");
            exchange.sendResponseHeaders(startsWatch ? 404 : 502, -1);
            exchange.close();
        });
        member.start();
        try (Client client = Client.builder().endpoints("127.0.0.1:" + member.getAddress().getPort()).onError(_ -> {}).build()) {
            Feed<Event> feed = client.watch("/k");
            try {
                throw new AssertionError("a failing member has delivered " + feed.next(Duration.ZERO));
            } catch (WaitTimeoutException _) {
                Object failures = fieldOf(fieldOf(feed, "poller"), "failures");
                if (!failures.equals(1)) {
                    throw new AssertionError("one failed poll counts as " + failures);
                }
            }
        } finally {
            member.stop(0);
        }
    }

    private static Object fieldOf(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
