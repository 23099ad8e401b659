import io.github.witan_kv.witan.*;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/** Posts the setting /shop/color to each URL in the queue webhooks. */
public class Worker {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    public static void main(String[] args) {
        AtomicBoolean stop = new AtomicBoolean();
        Thread main = Thread.currentThread();
        // The JVM exits when its hooks return, so this one waits until main has closed the client.
        // Without a limit, a handler that calls System.exit would wait for ever.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop.set(true);
            try {
                main.join(Duration.ofSeconds(40).toMillis()); // longer than a job
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));

        // java.util.logging, the default for errors, prints nothing once the JVM shuts down.
        try (Client c = Client.builder().onError(Exception::printStackTrace).build()) {
            Settings settings = c.settings("/shop");
            c.register("shop", "127.0.0.1:" + System.getenv().getOrDefault("PORT", "8080"));
            JobQueue queue = c.queue("webhooks").withMaxTries(3);
            queue.work(new LeaseOptions(), stop::get, job -> post(job.value(), settings.getString("color", "blue")));
        }
    }

    private static void post(String url, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .timeout(Duration.ofSeconds(30))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        int status = HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
        if (status >= 400) {
            throw new IOException("the webhook has failed with status " + status);
        }
    }
}
