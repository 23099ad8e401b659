package story;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.kv.GetResponse;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;

/** How the steps connect, wait, and write their outcomes. */
final class Support {
    static final String[] ENDPOINTS = System.getenv("STORY_ENDPOINTS").split(",");
    static final ByteSequence PASSWORD = bytes(System.getenv("STORY_PASSWORD"));
    static final ByteSequence MIB = allByteValues(1 << 20);
    static final int TIMEOUT_SECONDS = 60;

    private Support() {}

    static ClientBuilder builder(String user) throws SSLException {
        return Client.builder()
            .endpoints(ENDPOINTS)
            .sslContext(tls -> tls.trustManager(new File(System.getenv("STORY_CA_FILE"))))
            // Otherwise, jetcd checks the certificate against a name that it makes up for the list of endpoints.
            .authority("127.0.0.1")
            .user(bytes(user))
            .password(PASSWORD);
    }

    static <T> T await(Future<T> future) throws Exception {
        return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns how a call has failed, or else its result. */
    static String refusal(Callable<?> call) throws Exception {
        try {
            return String.valueOf(call.call());
        } catch (ExecutionException e) {
            var error = EtcdExceptionFactory.toEtcdException(e.getCause());
            return "refused[" + error.getClass().getSimpleName() + " " + error.getErrorCode() + "]";
        }
    }

    /** Repeats an idempotent call while the cluster elects a leader. */
    static <T> T eventually(Callable<Future<T>> call) throws Exception {
        while (true) {
            try {
                return await(call.call());
            } catch (ExecutionException e) {
                System.err.println("retrying after " + e);
                Thread.sleep(100);
            }
        }
    }

    /** Puts a key, and returns the revision. */
    static long put(Client client, String key, String value) throws Exception {
        return await(client.getKVClient().put(bytes(key), bytes(value))).getHeader().getRevision();
    }

    static String get(Client client, String key) throws Exception {
        List<KeyValue> found = await(client.getKVClient().get(bytes(key))).getKvs();
        return found.isEmpty() ? "missing" : found.get(0).getValue().toString();
    }

    static long grant(Client client, int ttl) throws Exception {
        return await(client.getLeaseClient().grant(ttl)).getID();
    }

    static String keysOf(GetResponse response) {
        return commas(response.getKvs().stream().map(KeyValue::getKey).toList());
    }

    static String commas(List<?> values) {
        return values.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    static String words(Object... values) {
        return Arrays.stream(values).map(String::valueOf).collect(Collectors.joining(" "));
    }

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    static ByteSequence allByteValues(int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) i;
        }
        return ByteSequence.from(bytes);
    }
}
