package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A client of one cluster. It is thread-safe. A wait has no limit unless you give one, and outlasts an outage.
 *
 * <p>Besides its own errors, each call that sends a request can throw {@link AuthException},
 * {@link CertificateException}, {@link ClosedException} after {@link #close}, {@link WaitInterruptedException} on an
 * interrupt, and a plain {@link WitanException} if the server rejects it for another reason.
 */
public final class Client implements AutoCloseable {
    private record Selection(String service, List<String> tags) {}

    private final Session session;
    private final Keys keys;
    private final Map<Selection, Service> services = new ConcurrentHashMap<>();

    Client(Session session) {
        this.session = session;
        keys = new Keys(session);
    }

    /** Begins to create a client. */
    public static ClientBuilder builder() {
        return new ClientBuilder();
    }

    /**
     * Releases all leases and registrations together, ends all waits with ClosedException, and stops the client's
     * threads. A release that fails goes to {@link ClientBuilder#onError}.
     *
     * <p>It does not wait for running jobs, but returns them to their queues, and reports a LeaseLostException for
     * each. So
     * {@linkplain JobQueue#work(LeaseOptions, BooleanSupplier, JobQueue.Handler) stop your workers}
     * first.
     */
    @Override
    public void close() {
        session.close();
    }

    /** Returns the URLs of the endpoints, whether they come from the builder, from a variable or from the default. */
    public List<String> endpoints() {
        return session.endpoints.stream().map(Endpoint::toString).toList();
    }

    /**
     * Reads a key.
     *
     * @throws NotFoundException if the key does not exist
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Node get(String key, ReadOption... options) {
        return keys.get(key, List.of(options));
    }

    /**
     * Returns the keys and directories in a directory, sorted, without those whose names begin with _.
     *
     * @throws NotFoundException if the directory does not exist
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException if it is not a directory, and for the {@linkplain Client errors of any request}
     */
    public Listing list(String directory, ReadOption... options) {
        return keys.list(directory, List.of(options));
    }

    /**
     * Writes a key.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws OutcomeUnknownException if the write may have been applied
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Node set(String key, String value) {
        return set(key, value, new WriteOptions());
    }

    /**
     * Writes a key, with a TTL or a condition.
     *
     * @throws ConflictException if a condition is not met
     * @throws NotFoundException if a condition needs a key that does not exist
     * @throws InvalidNameException if the server would change the key
     * @throws IllegalArgumentException if an option does not apply to set
     * @throws UnavailableException if no endpoint can serve the request
     * @throws OutcomeUnknownException if the write may have been applied
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Node set(String key, String value, WriteOptions options) {
        return set(key, Wire.bytes(value), options);
    }

    /** Like {@link #set(String, String, WriteOptions)}, with the same errors, for bytes. */
    public Node set(String key, byte[] data, WriteOptions options) {
        return keys.set(key, data, options);
    }

    /**
     * Deletes a key.
     *
     * @throws NotFoundException if the key does not exist
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws OutcomeUnknownException if the write may have been applied
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public void delete(String key) {
        delete(key, new WriteOptions());
    }

    /**
     * Deletes a directory, or a key with a condition.
     *
     * @throws NotFoundException if the key does not exist
     * @throws ConflictException if a condition is not met
     * @throws InvalidNameException if the server would change the key
     * @throws IllegalArgumentException if an option does not apply to delete
     * @throws UnavailableException if no endpoint can serve the request
     * @throws OutcomeUnknownException if the write may have been applied
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public void delete(String key, WriteOptions options) {
        keys.delete(key, options);
    }

    /**
     * Applies all operations or none, and returns an event for each that is not a check.
     *
     * @throws ConflictException if a condition is not met. Its {@link WitanException#op} says which
     * @throws NotFoundException if an operation needs a key that does not exist, as {@link Lease#check} does after a
     *     loss
     * @throws UnavailableException if no endpoint can serve the request
     * @throws OutcomeUnknownException if the write may have been applied
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public List<Event> batch(List<Op> ops) {
        return keys.batch(ops);
    }

    /**
     * Returns every change of a key, or below a directory, after this call, once and in order. The {@link Feed} fails
     * if it cannot go on without a gap.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Feed<Event> watch(String key) {
        return Watch.start(session, key, null);
    }

    /** Like {@link #watch(String)}, with the same errors, but it begins after an index, such as a readIndex. */
    public Feed<Event> watch(String key, long after) {
        return Watch.start(session, key, after);
    }

    /**
     * Follows the keys below a directory, which need not exist yet.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Settings settings(String directory) {
        return settings(directory, new SettingsOptions());
    }

    /**
     * Follows the keys below a directory, with a cache or a callback.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws NotFoundException if the directory is required and does not exist, and there is no cache
     * @throws IllegalArgumentException if the options have a parser
     * @throws UnavailableException if no endpoint can serve the request, and there is no cache
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Settings settings(String directory, SettingsOptions options) {
        return new Settings(session, Wire.checkDirectory(directory), false, options);
    }

    /**
     * Follows a JSON object that is stored in one key.
     *
     * @throws NotFoundException if the key does not exist
     * @throws InvalidValueException if the value is not a JSON object
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Settings settingsFile(String key) {
        return settingsFile(key, new SettingsOptions());
    }

    /**
     * Follows a file that is stored in one key, with a cache, a callback or a parser.
     *
     * @throws NotFoundException if the key does not exist, is not optional, and there is no cache
     * @throws InvalidValueException if the file cannot be parsed into a mapping, and there is no cache
     * @throws InvalidNameException if the server would change the key
     * @throws UnavailableException if no endpoint can serve the request, and there is no cache
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Settings settingsFile(String key, SettingsOptions options) {
        return new Settings(session, Wire.checkKey(key), true, options);
    }

    /**
     * Lists an address as an instance of a service, until the registration or the client is closed. During an outage,
     * it reports that once, and registers in the background.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws OutcomeUnknownException if the call was interrupted, and the instance may be listed until its TTL ends
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Registration register(String service, String address) {
        return register(service, address, new InstanceOptions());
    }

    /** Like {@link #register(String, String)}, with the same errors, and with a weight, tags or a TTL. */
    public Registration register(String service, String address, InstanceOptions options) {
        return new Registration(session, service, address, options);
    }

    /**
     * Follows the instances that have all the tags. Calls with the same arguments share one follower. It also
     * returns during an outage, which a lookup then throws until the first list arrives.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws UnavailableException if no thread can be started
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Service service(String name, String... tags) {
        session.scope.check();
        Selection selection = new Selection(name, List.of(tags));
        if (!services.containsKey(selection)) { // computeIfAbsent would block other services during the request
            Service service = new Service(session, name, selection.tags());
            if (services.putIfAbsent(selection, service) != null) {
                service.stop();
            }
        }
        return services.get(selection);
    }

    /**
     * Returns the names of the services that the user may read, in both APIs.
     *
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public List<String> serviceNames() {
        Fields listing = session.send(new Request("GET", "/v2/services").with("quorum", true)).json();
        return listing.objects("services").stream().map(service -> service.text("name")).toList();
    }

    /**
     * Follows all services that the user may read, until the catalog or the client is closed. It returns after the first
     * request, even if that fails. Later, onChange receives each change on a thread of the client, including the
     * beginning and the end of a failure.
     *
     * @throws UnavailableException if no thread can be started
     */
    public ServiceCatalog serviceCatalog(Consumer<ServiceCatalog.Snapshot> onChange) {
        return new ServiceCatalog(session, onChange);
    }

    /**
     * Waits for a lock.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Lease lock(String name) {
        return lock(name, new LeaseOptions());
    }

    /**
     * Waits for a lock, with a TTL or a timeout.
     *
     * @throws WaitTimeoutException after the timeout. Its status is 409 if the lock is held, and 0 if the cluster has
     *     given no answer
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Lease lock(String name, LeaseOptions options) {
        return lock(name, "", options);
    }

    /** Like {@link #lock(String, LeaseOptions)}, with the same errors, and with a value that describes the holder. */
    public Lease lock(String name, String value, LeaseOptions options) {
        return Lease.acquire(session, new Request("POST", "/v2/locks/" + Wire.namePath(name)).withBody(Wire.bytes(value)), options);
    }

    /**
     * Returns when count participants wait at the barrier.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public void barrier(String name, int count) {
        awaitBarrier(name, count, Time.NEVER);
    }

    /**
     * Returns when count participants wait at the barrier.
     *
     * @throws WaitTimeoutException after the timeout. Its status is 409 if too few have come, and 0 if the cluster has
     *     given no answer
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public void barrier(String name, int count, Duration timeout) {
        awaitBarrier(name, count, Math.max(Time.deadlineAfter(timeout), Time.now()));
    }

    /**
     * Returns an election. It sends no request.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     */
    public Election election(String name) {
        return new Election(session, name);
    }

    /**
     * Returns a queue. It sends no request.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     */
    public JobQueue queue(String name) {
        return new JobQueue(session, "/v2/queues/" + Wire.namePath(name), null);
    }

    /**
     * Returns a topic. It sends no request.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     */
    public Topic topic(String name) {
        return new Topic(session, name);
    }

    private void awaitBarrier(String name, int count, double deadline) {
        Request request = new Request("POST", "/v2/barriers/" + Wire.namePath(name)).with("count", count).withNewIdempotencyKey();
        Response response = new Waiter(session, session.scope, request, Waiter.MAX_PLACE_TTL, deadline).await();
        if (response.status() == 409) {
            String message = "the wait for " + request.path() + " has timed out: " + response.error().getMessage();
            throw new WaitTimeoutException(message, response.status(), 0, -1);
        }
        response.json();
    }
}
