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
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop.set(true);
            try {
                main.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));

        try (Client c = Client.builder().build()) {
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
