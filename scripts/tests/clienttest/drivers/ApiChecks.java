import io.github.witan_kv.witan.*;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;

/** Checks the parts of the Java API that the drivers' protocol cannot express. java_test.go runs each check. */
final class ApiChecks {
    interface Action {
        void run() throws Exception;
    }

    private static final WriteOptions PLAIN = new WriteOptions();
    private static final LeaseOptions NO_WAIT = new LeaseOptions().timeout(Duration.ZERO);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private ApiChecks() {}

    static void run(Client client, String name, String endpoint) {
        switch (name) {
            case "keys" -> keys(client);
            case "feeds" -> feeds(client);
            case "leases" -> leases(client);
            case "jobs" -> jobs(client);
            case "followers" -> followers(client);
            case "catalog" -> catalog(client);
            case "versions" -> versions(client);
            case "exceptions" -> exceptions();
            case "parser" -> parser(client);
            case "builder" -> builder(endpoint);
            case "engine" -> engine();
            case "pauses" -> PauseChecks.run();
            default -> throw new IllegalArgumentException("unknown check " + name);
        }
    }

    static SSLContext contextTrusting(Path file) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        try (InputStream in = Files.newInputStream(file)) {
            store.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    private static void keys(Client c) {
        Node written = c.set("/k/a", "1");
        equal(written.modifiedIndex(), c.get("/k/a", ReadOption.STALE).createdIndex());
        equal(true, Set.of(c.get("/k/a")).contains(c.get("/k/a")));
        equal(true, c.set("/k/t", "1", PLAIN.ttl(MINUTE)).ttl().isPresent());
        List<Event> events = c.batch(List.of(
                Op.check("/k/none", PLAIN.prevExist(false)),
                Op.set("/k/a", "2", PLAIN.prevValue("1")),
                Op.set("/k/t", "2", PLAIN.prevExist(true)),
                Op.set("/k/b", "1"),
                Op.delete("/k/b"),
                Op.delete("/k/t", PLAIN.prevValue("2"))));
        equal(List.of("compareAndSwap", "update", "set", "delete", "compareAndDelete"), events.stream().map(Event::action).toList());
        equal("1", events.get(0).prevNode().orElseThrow().value());
        WitanException conflict = fails(ConflictException.class, () -> c.batch(List.of(Op.set("/k/b", "1"), Op.check("/k/a", PLAIN.prevValue("1")))));
        equal(List.of(412, 101, 1), List.of(conflict.status(), conflict.code(), conflict.op()));

        fails(IllegalArgumentException.class, () -> c.delete("/k/a", PLAIN.prevExist(false)));
        fails(IllegalArgumentException.class, () -> c.set("/k/a", "\ud800"));
        fails(InvalidNameException.class, () -> c.delete("/k/\ud800"));
        Thread.currentThread().interrupt();
        fails(WaitInterruptedException.class, () -> c.delete("/k/a"));
        equal(true, Thread.interrupted());
        c.delete("/k/a");
        fails(NotFoundException.class, () -> c.get("/k/a"));
    }

    private static void feeds(Client c) {
        Topic topic = c.topic("feeds");
        Feed<Message> messages = topic.subscribe("reader");
        fails(WaitTimeoutException.class, () -> messages.next(Duration.ZERO));
        String id = topic.publish("1");
        topic.publish("2");
        Message first = messages.iterator().next();
        equal(id, first.id());
        messages.close();
        fails(ClosedException.class, messages::next);
        for (Message again : topic.subscribe("reader")) { // the first was never confirmed
            equal(first, again);
            equal(first.hashCode(), again.hashCode());
            break;
        }
    }

    private static void leases(Client c) {
        Lease lease = c.lock("leases", "holder", new LeaseOptions().timeout(ChronoUnit.FOREVER.getDuration()));
        equal("holder", c.list("/locks/leases").nodes().get(0).value());
        equal(false, lease.awaitLost(Duration.ofMillis(1)));
        Thread.currentThread().interrupt();
        fails(WaitInterruptedException.class, lease::awaitLost);
        lease.close();
        equal(true, Thread.interrupted());
        equal(true, lease.awaitLost(MINUTE));
        c.lock("leases", NO_WAIT).close();

        Election election = c.election("leases");
        try (Lease leadership = election.campaign("日本")) {
            Leader leader = election.leader().orElseThrow();
            equal(List.of(leadership.token(), "日本"), List.of(leader.token(), leader.value()));
            equal(true, Set.of(leader).contains(election.leader().orElseThrow()));
        }
        equal(Optional.empty(), election.leader());
    }

    private static void jobs(Client c) {
        JobQueue queue = c.queue("jobs");
        queue.push(new byte[] {1}, MINUTE, MINUTE);
        fails(WaitTimeoutException.class, () -> queue.claim(NO_WAIT));
        String id = queue.push("job");
        Job first = queue.claim();
        equal(id, first.id());
        first.retry(Duration.ZERO);
        fails(WaitInterruptedException.class, () -> queue.work(job -> {
            throw new InterruptedException();
        }));
        equal(true, Thread.interrupted());
        fails(WaitInterruptedException.class, () -> queue.work(job -> Thread.currentThread().interrupt()));
        equal(true, Thread.interrupted());
        Job fourth = queue.claim(NO_WAIT);
        equal(4, fourth.attempt());
        Thread.currentThread().interrupt(); // it must not keep a job from being settled
        fourth.fail("日本".repeat(500));
        equal(true, Thread.interrupted());
        fails(WaitTimeoutException.class, () -> queue.claim(NO_WAIT));
    }

    private static void followers(Client c) {
        c.register("followers", "a:1", new InstanceOptions().weight(2).tags("t").meta(Map.of("zone", "日本")));
        equal(List.of(new Instance("a:1", "a:1", "a", 1, 2, List.of("t"), Map.of("zone", "日本"))), c.service("followers").instances());

        c.set("/followers/large", "9223372036854775808");
        try (Settings settings = c.settings("/followers")) {
            fails(InvalidValueException.class, () -> settings.getLong("large"));
            equal(0.5, settings.getDouble("none", 0.5));
        }
        for (String broken : List.of("{\"a\":TRUE}", "{\"a\":\"\n\"}", "{\"a\":\"\\'\"}", "{\"a\":[1,]}", "{\"a\":" + "[".repeat(100_000))) {
            c.set("/file", broken);
            fails(InvalidValueException.class, () -> c.settingsFile("/file"));
        }
        c.set("/file", "{\"A\\\"\":1E2}");
        equal(100.0, c.settingsFile("/file").getDouble("A\""));
    }

    private static void catalog(Client c) {
        Semaphore changes = new Semaphore(0);
        try (ServiceCatalog catalog = c.serviceCatalog(snapshot -> changes.release())) {
            equal(Optional.empty(), catalog.snapshot().failure());
            c.set("/services/catalog/1", "a:1");
            changes.acquireUninterruptibly();
            equal("a:1", catalog.snapshot().services().get("catalog").get(0).address());
        }
    }

    private static void versions(Client c) {
        fails(NotFoundException.class, () -> c.settings("/versions", new SettingsOptions().required()));
        Path cache = Path.of(System.getProperty("java.io.tmpdir"), UUID.randomUUID() + ".json");
        cache.toFile().deleteOnExit();
        Semaphore changes = new Semaphore(0);
        SettingsOptions options = new SettingsOptions().required().cache(cache).saveManually();
        c.set("/versions/a", "good");
        try (Settings settings = c.settings("/versions", options.onChange(unused -> changes.release()))) {
            Settings.Version good = settings.version();
            c.set("/versions/a", "bad");
            changes.acquireUninterruptibly();
            equal(false, Files.exists(cache));
            good.save();
        }
        c.delete("/versions", PLAIN.recursive());
        try (Settings cached = c.settings("/versions", options)) {
            equal("good", cached.getString("a"));
        }
    }

    /** A user's test can throw each exception, because this class is outside the library's package. */
    private static void exceptions() {
        List<Function<String, WitanException>> constructors = List.of(
                WitanException::new, AuthException::new, CertificateException::new, ClosedException::new,
                ClusterReplacedException::new, ConflictException::new, HistoryClearedException::new,
                InvalidNameException::new, InvalidValueException::new, LeaseLostException::new, NotFoundException::new,
                OutcomeUnknownException::new, UnavailableException::new, WaitInterruptedException::new,
                WaitTimeoutException::new);
        constructors.forEach(constructor -> equal("text", constructor.apply("text").getMessage()));
        equal(409, new WaitTimeoutException("held", 409, 0, -1).status());
    }

    private static void parser(Client c) {
        c.set("/parsed", "text");
        Map<Object, Object> parsed = Map.of("big", BigInteger.TEN, "array", new Object[] {1}, "data", new byte[] {1}, "day", new Date(1));
        try (Settings settings = c.settingsFile("/parsed", new SettingsOptions().parse(text -> parsed))) {
            equal(List.of(10L, 1L), List.of(settings.getLong("big"), settings.getLong("array/0")));
            ((Date) settings.snapshot().get("day")).setTime(2);
            ((ByteBuffer) settings.snapshot().get("data")).put((byte) 2);
            equal(new Date(1), settings.snapshot().get("day"));
            equal(ByteBuffer.wrap(new byte[] {1}), settings.snapshot().get("data"));
        }
        Map<String, Object> cycle = new HashMap<>();
        cycle.put("self", cycle);
        fails(InvalidValueException.class, () -> c.settingsFile("/parsed", new SettingsOptions().parse(text -> cycle)));
        SettingsOptions overflowing = new SettingsOptions().parse(text -> cycle.hashCode());
        equal(null, fails(InvalidValueException.class, () -> c.settingsFile("/parsed", overflowing)).getCause());
        fails(IllegalArgumentException.class, () -> c.settings("/parsed", overflowing));
        SettingsOptions locating = new SettingsOptions().parse(text -> {
            throw new SyntaxException(new IllegalStateException("secret"), 2, 3);
        });
        equal("the settings /parsed are not valid: the parser has failed with IllegalStateException at line 2, column 3",
                fails(InvalidValueException.class, () -> c.settingsFile("/parsed", locating)).getMessage());
    }

    private static void builder(String endpoint) {
        try (Client client = Client.builder().endpoints("a:1, https://b/").build()) {
            equal(List.of("http://a:1", "https://b"), client.endpoints());
        }
        for (String wrong : List.of("", "ftp://127.0.0.1", endpoint + "?query")) {
            fails(IllegalArgumentException.class, () -> Client.builder().endpoints(wrong).build());
        }
        fails(CertificateException.class, () -> Client.builder().endpoints(endpoint).caFile(Path.of("go.mod")).build());
        System.setProperty("jdk.httpclient.enableAllMethodRetry", "true");
        fails(IllegalStateException.class, () -> Client.builder().endpoints(endpoint).build());
        System.clearProperty("jdk.httpclient.enableAllMethodRetry");
    }

    /** Only a race in the JDK's client asks for the protocol after a failure, so this check asks the engine itself. */
    private static void engine() {
        ByteBuffer scratch = ByteBuffer.allocate(1 << 16);
        SSLEngine reader = guardedEngineAfterHello();
        ByteBuffer closeNotify = ByteBuffer.wrap(new byte[] {21, 3, 3, 0, 2, 1, 0});
        SSLException ofUnwrap = fails(SSLException.class, () -> reader.unwrap(closeNotify, scratch));
        equal(ofUnwrap, fails(UncheckedIOException.class, reader::getApplicationProtocol).getCause());

        // A task fails, as for a bad certificate, and the next call throws its exception.
        SSLEngine writer = guardedEngineAfterHello();
        ByteBuffer emptyServerHello = ByteBuffer.wrap(new byte[] {22, 3, 3, 0, 4, 2, 0, 0, 0});
        SSLException ofWrap = fails(SSLException.class, () -> {
            writer.unwrap(emptyServerHello, scratch);
            writer.getDelegatedTask().run();
            writer.wrap(ByteBuffer.allocate(0), scratch);
        });
        equal(ofWrap, fails(UncheckedIOException.class, writer::getApplicationProtocol).getCause());
    }

    private static SSLEngine guardedEngineAfterHello() {
        try {
            Constructor<?> constructor = Class.forName("io.github.witan_kv.witan.GuardedEngine").getDeclaredConstructor(SSLEngine.class);
            constructor.setAccessible(true);
            SSLEngine engine = (SSLEngine) constructor.newInstance(SSLContext.getDefault().createSSLEngine());
            engine.setUseClientMode(true);
            engine.wrap(ByteBuffer.allocate(0), ByteBuffer.allocate(1 << 16));
            return engine;
        } catch (ReflectiveOperationException | NoSuchAlgorithmException | SSLException e) {
            throw new AssertionError(e);
        }
    }

    private static void equal(Object want, Object got) {
        if (!Objects.equals(want, got)) {
            throw new AssertionError(caller() + ": got " + got + ", want " + want);
        }
    }

    private static <T extends Exception> T fails(Class<T> type, Action action) {
        try {
            action.run();
        } catch (Exception e) {
            if (type.isInstance(e)) {
                return type.cast(e);
            }
            throw new AssertionError(caller() + ": got " + e + ", want " + type);
        }
        throw new AssertionError(caller() + ": want " + type);
    }

    private static StackTraceElement caller() {
        return new Throwable().getStackTrace()[2];
    }
}
