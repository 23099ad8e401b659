import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.github.witan_kv.witan.*;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/** Runs the commands of ../README.md with the Java library. */
public final class Driver {
    private static final Gson GSON = new GsonBuilder().serializeNulls().create();
    private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    /** It does not depend on -Xss, so that threads_test.go can starve the library alone of threads. */
    private static final long STACK_SIZE = 1 << 20;

    // All are by the ID of a command.
    private static final Set<Integer> STOPPED = ConcurrentHashMap.newKeySet();
    private static final Map<Integer, Semaphore> PERMITS = new ConcurrentHashMap<>();
    private static final Map<Integer, Object> HELD = new ConcurrentHashMap<>();
    private static final Map<Integer, Thread> RUNNING = new ConcurrentHashMap<>();

    private static volatile Client client;

    private final JsonObject command;
    private final int id;

    private Driver(JsonObject command) {
        this.command = command;
        id = has("id") ? integer("id") : 0;
    }

    public static void main(String[] args) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Driver driver = new Driver(JsonParser.parseString(line).getAsJsonObject());
            Thread thread = new Thread(null, driver::run, "command", STACK_SIZE);
            thread.setDaemon(true);
            RUNNING.put(driver.id, thread);
            thread.start();
        }
    }

    private void run() {
        try {
            emit(false, execute());
        } catch (Exception | AssertionError e) {
            if (has("causes")) {
                emit(false, causes(e));
            } else if (has("status") && e instanceof WitanException error) {
                emit(false, kind(error) + " " + error.status());
            } else {
                emitError(id, e);
            }
        } finally {
            RUNNING.remove(id);
        }
    }

    private Object execute() throws Exception {
        return switch (text("op")) {
            case "open" -> nothing(this::open);
            case "close" -> close();
            case "get" -> show(client.get(text("key"), readOptions()));
            case "set" -> set().modifiedIndex();
            case "delete" -> nothing(() -> client.delete(text("key"), writeOptions()));
            case "list" -> list();
            case "batch" -> batch();
            case "watch" -> stream(watch(), event -> event.action() + " " + event.node().key() + "=" + show(event.node()));
            case "settings" -> settings();
            case "setting" -> setting(held("of", Settings.class));
            case "register" -> nothing(this::register);
            case "service" -> nothing(() -> client.service(text("name")));
            case "deregister", "release" -> nothing(held("of", AutoCloseable.class)::close);
            case "mark_down" -> nothing(() -> held("of", Registration.class).markDown(text("reason")));
            case "pick" -> pick();
            case "lock" -> keep(lock()).token();
            case "with_lock" -> nothing(this::withLock);
            case "campaign" -> keep(election().campaign(text("value"), leaseOptions())).token();
            case "leader" -> election().leader().map(Leader::value).orElse(null);
            case "observe" -> stream(election().observe(), leader -> leader.map(Leader::value).orElse(null));
            case "lost" -> held("of", Lease.class).isLost();
            case "await_lost" -> awaitLost();
            case "barrier" -> nothing(this::barrier);
            case "push" -> push();
            case "claim" -> claim();
            case "finish" -> nothing(held("of", Job.class)::finish);
            case "retry" -> nothing(() -> held("of", Job.class).retry(duration("delay", Duration.ZERO)));
            case "fail" -> nothing(() -> held("of", Job.class).fail(text("reason")));
            case "work" -> nothing(this::work);
            case "stop" -> nothing(() -> STOPPED.add(integer("of")));
            case "proceed" -> nothing(permits(integer("of"))::release);
            case "publish" -> publish();
            case "subscribe" -> subscribe();
            case "repeat" -> repeat();
            case "memory" -> memory();
            // Only Java has the commands below.
            case "interrupt" -> nothing(RUNNING.get(integer("of"))::interrupt);
            case "check" -> nothing(() -> ApiChecks.run(client, text("name"), text("endpoint")));
            default -> throw new IllegalArgumentException("unknown command " + text("op"));
        };
    }

    private void open() throws Exception {
        ClientBuilder builder = Client.builder().onError(error -> {
            emitError(0, error);
            if (has("blocking")) {
                new Semaphore(0).acquireUninterruptibly();
            }
            if (has("failing")) {
                fail(text("failing").equals("fatal"), "the error callback fails");
            }
        });
        if (has("endpoints")) {
            builder.endpoints(texts("endpoints"));
        }
        if (has("password_file")) {
            builder.passwordFile(text("username"), Path.of(text("password_file")));
        } else if (has("username")) {
            builder.credentials(text("username"), text("password"));
        }
        if (has("ca_file")) {
            builder.caFile(Path.of(text("ca_file")));
        }
        if (has("trusted_by_context")) {
            builder.sslContext(ApiChecks.contextTrusting(Path.of(text("trusted_by_context"))));
        }
        if (has("cert_file")) {
            builder.clientCertificate(Path.of(text("cert_file")), Path.of(text("key_file")));
        }
        if (has("timeout")) {
            builder.timeout(duration("timeout"));
        }
        client = builder.build();
    }

    /** Counts the library's threads, and any other that would keep the JVM alive. The JDK's selector is a daemon. */
    private static long close() {
        client.close();
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("witan-kv") || !(thread.isDaemon() || thread.getName().equals("main")))
                .count();
    }

    private Node set() {
        return has("data") ? client.set(text("key"), data(), writeOptions()) : client.set(text("key"), text("value"), writeOptions());
    }

    private List<String> list() {
        Listing listing = client.list(text("key"), readOptions());
        return listing.nodes().stream().map(node -> node.key() + (node.isDirectory() ? "/" : "=" + node.value())).toList();
    }

    private List<String> batch() {
        List<Op> ops = new ArrayList<>();
        if (has("lease")) {
            ops.add(held("lease", Lease.class).check());
        }
        for (JsonElement op : command.getAsJsonArray("ops")) {
            ops.add(new Driver(op.getAsJsonObject()).op());
        }
        return client.batch(ops).stream().map(event -> event.node().key() + "=" + event.node().value()).toList();
    }

    private Op op() {
        return switch (text("op")) {
            case "set" -> Op.set(text("key"), text("value"), writeOptions());
            case "create" -> Op.set(text("key"), text("value"), writeOptions().prevExist(false));
            case "delete" -> Op.delete(text("key"), writeOptions());
            case "check" -> Op.check(text("key"), writeOptions());
            default -> throw new IllegalArgumentException("unknown operation " + text("op"));
        };
    }

    private Feed<Event> watch() {
        String key = text("key");
        if (has("after_list")) {
            return client.watch(key, client.list(key).readIndex());
        }
        return has("after") ? client.watch(key, integer("after")) : client.watch(key);
    }

    private Object settings() {
        SettingsOptions options = new SettingsOptions().onChange(current -> {
            emit(true, show(current));
            if (has("failing")) {
                fail(text("failing").equals("fatal"), "the callback fails");
            }
        });
        if (has("cache")) {
            options = options.cache(Path.of(text("cache")));
        }
        if (has("parse")) {
            options = options.parse(Driver::parseLines);
        }
        return show(keep(has("file") ? client.settingsFile(text("key"), options) : client.settings(text("key"), options)));
    }

    /** A tiny format with YAML's difficulties: dates, numbers as names, and errors that quote the text. */
    private static Object parseLines(String text) throws IOException {
        Map<Object, Object> values = new HashMap<>();
        for (String line : text.split("\n")) {
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            if (line.equals("!list")) {
                return List.of();
            }
            String[] parts = line.split("=", 2);
            if (parts.length < 2) {
                throw new IOException("cannot parse " + line);
            }
            values.put(parseScalar(parts[0]), parseScalar(parts[1]));
        }
        return values;
    }

    private static Object parseScalar(String text) {
        if (text.matches("\\d{4}-\\d\\d-\\d\\d")) {
            return Date.from(Instant.parse(text + "T00:00:00Z"));
        }
        return text.matches("\\d+") ? Integer.valueOf(text) : text;
    }

    private Object setting(Settings settings) {
        String name = text("name");
        JsonElement fallback = command.get("default");
        return switch (text("type")) {
            case "str" -> has("default") ? settings.getString(name, fallback.getAsString()) : settings.getString(name);
            case "int" -> has("default") ? settings.getLong(name, fallback.getAsLong()) : settings.getLong(name);
            case "float" -> has("default") ? settings.getDouble(name, fallback.getAsDouble()) : settings.getDouble(name);
            default -> has("default") ? settings.getBoolean(name, fallback.getAsBoolean()) : settings.getBoolean(name);
        };
    }

    private void register() {
        InstanceOptions options = new InstanceOptions().tags(texts("tags"));
        if (has("weight")) {
            options = options.weight(integer("weight"));
        }
        if (has("ttl")) {
            options = options.ttl(duration("ttl"));
        }
        if (has("meta")) {
            Map<String, String> meta = new HashMap<>();
            command.getAsJsonObject("meta").asMap().forEach((name, value) -> meta.put(name, value.getAsString()));
            options = options.meta(meta);
        }
        keep(client.register(text("name"), text("address"), options));
    }

    private Map<String, Integer> pick() {
        Map<String, Integer> counts = new HashMap<>();
        for (int i = 0; i < integer("count"); i++) {
            counts.merge(client.service(text("name"), texts("tags")).pick().address(), 1, Integer::sum);
        }
        return counts;
    }

    private Lease lock() {
        return has("value") ? client.lock(text("name"), text("value"), leaseOptions()) : client.lock(text("name"), leaseOptions());
    }

    private void withLock() throws InterruptedException {
        try (Lease lease = lock()) {
            keep(lease);
            emit(true, "holding");
            permits(id).acquire();
            if (has("failing")) {
                throw new IllegalStateException("the block fails");
            }
        }
    }

    private boolean awaitLost() {
        held("of", Lease.class).awaitLost();
        return true;
    }

    private void barrier() {
        if (has("timeout")) {
            client.barrier(text("name"), integer("count"), duration("timeout"));
        } else {
            client.barrier(text("name"), integer("count"));
        }
    }

    private String claim() {
        Job job = keep(queue().claim(leaseOptions()));
        return has("bytes") ? base64(job.data()) : job.value();
    }

    private String push() {
        if (has("data") || has("delay") || has("timeout")) {
            return queue().push(data(), duration("delay", Duration.ZERO), duration("timeout", MINUTE));
        }
        return queue().push(text("value"));
    }

    private String publish() {
        if (has("data") || has("keep") || has("timeout")) {
            return topic().publish(data(), duration("keep", Duration.ofDays(1)), duration("timeout", MINUTE));
        }
        return topic().publish(text("value"));
    }

    private void work() {
        if (has("stoppable")) {
            queue().work(leaseOptions(), () -> STOPPED.contains(id), this::handle);
        } else {
            queue().work(leaseOptions(), this::handle);
        }
    }

    private void handle(Job job) throws InterruptedException {
        if (has("settle")) {
            job.finish();
        }
        emit(true, job.value() + " " + job.attempt());
        if (has("hold")) {
            permits(id).acquire();
        }
        if (job.value().equals("bad") || job.value().equals("fatal")) {
            fail(job.value().equals("fatal"), "the handler fails");
        }
    }

    private static void fail(boolean overflowsStack, String message) {
        if (overflowsStack) {
            fail(true, message);
        }
        throw new IllegalStateException(message);
    }

    private static Semaphore permits(int id) {
        return PERMITS.computeIfAbsent(id, unused -> new Semaphore(0));
    }

    private Object subscribe() {
        Feed<Message> messages = has("subscriber") ? topic().subscribe(text("subscriber")) : topic().subscribe();
        return stream(messages, message -> has("bytes") ? base64(message.data()) : message.value());
    }

    /** Returns the seconds that the calls have taken. */
    private double repeat() {
        String key = text("key");
        Runnable call = text("call").equals("get") ? () -> client.get(key).value() : () -> client.set(key, text("value"));
        long start = System.nanoTime();
        for (int i = integer("count"); i > 0; i--) {
            call.run();
        }
        return (System.nanoTime() - start) / 1e9;
    }

    private static long memory() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private <T> Object stream(Feed<T> feed, Function<T, Object> show) {
        keep(feed);
        emit(true, "started");
        for (int failures = 0; failures < 2; ) {
            try {
                emit(true, show.apply(has("timeout") ? feed.next(duration("timeout")) : feed.next()));
            } catch (WitanException e) {
                if (!has("resume")) {
                    throw e;
                }
                emit(true, "!" + kind(e));
                failures += e instanceof WaitTimeoutException ? 0 : 1;
            }
        }
        return null;
    }

    private ReadOption[] readOptions() {
        List<ReadOption> options = new ArrayList<>();
        if (has("recursive")) {
            options.add(ReadOption.RECURSIVE);
        }
        if (has("quorum") && !command.get("quorum").getAsBoolean()) {
            options.add(ReadOption.STALE);
        }
        return options.toArray(ReadOption[]::new);
    }

    private WriteOptions writeOptions() {
        WriteOptions options = new WriteOptions();
        options = has("ttl") ? options.ttl(duration("ttl")) : options;
        options = has("prev_exist") ? options.prevExist(command.get("prev_exist").getAsBoolean()) : options;
        options = has("prev_index") ? options.prevIndex(integer("prev_index")) : options;
        options = has("prev_value") ? options.prevValue(text("prev_value")) : options;
        return has("recursive") ? options.recursive() : options;
    }

    private LeaseOptions leaseOptions() {
        LeaseOptions options = has("ttl") ? new LeaseOptions().ttl(duration("ttl")) : new LeaseOptions();
        return has("timeout") ? options.timeout(duration("timeout")) : options;
    }

    private Election election() {
        return client.election(text("name"));
    }

    private JobQueue queue() {
        JobQueue queue = client.queue(text("name"));
        return has("max_tries") ? queue.withMaxTries(integer("max_tries")) : queue;
    }

    private Topic topic() {
        return client.topic(text("name"));
    }

    private <T> T keep(T thing) {
        HELD.put(id, thing);
        return thing;
    }

    private <T> T held(String name, Class<T> type) {
        return type.cast(HELD.get(integer(name)));
    }

    private boolean has(String name) {
        return command.has(name) && !command.get(name).isJsonNull();
    }

    private String text(String name) {
        return command.get(name).getAsString();
    }

    private String[] texts(String name) {
        return has(name) ? GSON.fromJson(command.get(name), String[].class) : new String[0];
    }

    private int integer(String name) {
        return command.get(name).getAsInt();
    }

    private Duration duration(String name) {
        return Duration.ofMillis(Math.round(command.get(name).getAsDouble() * 1000));
    }

    private Duration duration(String name, Duration fallback) {
        return has(name) ? duration(name) : fallback;
    }

    private byte[] data() {
        return has("data") ? Base64.getDecoder().decode(text("data")) : text("value").getBytes(StandardCharsets.UTF_8);
    }

    private Object show(Settings settings) {
        return has("parse") ? settings.snapshot().size() : settings.snapshot();
    }

    private String show(Node node) {
        return has("bytes") ? base64(node.data()) : node.value();
    }

    private static String base64(byte[] data) {
        return Base64.getEncoder().encodeToString(data);
    }

    private static Object nothing(ApiChecks.Action action) throws Exception {
        action.run();
        return null;
    }

    private void emit(boolean isItem, Object value) {
        JsonObject line = new JsonObject();
        line.addProperty("id", id);
        line.addProperty("item", isItem);
        line.add("value", GSON.toJsonTree(value));
        OUT.println(line);
    }

    private static void emitError(int id, Throwable error) {
        String message = error + " " + String.join(" ", causes(error));
        OUT.println(GSON.toJson(Map.of("id", id, "error", kind(error), "message", message.strip())));
    }

    private static String kind(Throwable error) {
        return error instanceof WitanException ? error.getClass().getSimpleName().replace("Exception", "") : "Other";
    }

    private static List<String> causes(Throwable error) {
        List<String> causes = new ArrayList<>();
        for (Throwable cause = error.getCause(); cause != null; cause = cause.getCause()) {
            causes.add(cause.getClass().getSimpleName() + ": " + cause.getMessage());
        }
        return causes;
    }
}
