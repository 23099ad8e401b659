package io.github.witan_kv.witan;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The last good version of some settings. The getters send no request.
 *
 * <p>A name is a path such as db/host, without a leading slash. In a file, such a slash is an error only if just the
 * name without it exists.
 */
public final class Settings implements AutoCloseable {
    private static final Pattern INTEGER = Pattern.compile("[-+]?[0-9]+");
    private static final Pattern NUMBER = Pattern.compile("[-+]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][-+]?[0-9]+)?");
    private static final Pattern POSITION = Pattern.compile("0|[1-9][0-9]{0,8}");
    private static final Map<String, Boolean> BOOLEANS = Map.of("true", true, "false", false);

    private final Session session;
    private final String key;
    private final boolean isFile;
    private final SettingsOptions options;
    private final Poller poller;
    private final SettingsSource source;
    private volatile Version current = new Version(Map.of(), null);
    private byte[] fetched; // the last body, even if it is broken
    private final Object saving = new Object();
    private SettingsCache saved; // what the cache has, if that is known; guarded by saving

    /** One version of the settings, which later changes do not affect. */
    public final class Version {
        private final Map<String, Object> values; // never modified
        private final SettingsCache entry; // null if there is nothing to save

        private Version(Map<String, Object> values, SettingsCache entry) {
            this.values = values;
            this.entry = entry;
        }

        /** Returns a copy of all values, as {@link Settings#snapshot} does. */
        public Map<String, Object> snapshot() {
            return SettingsValues.copy(values);
        }

        /** Writes this version to the cache, if there is one. A failure goes to {@link ClientBuilder#onError}. */
        public void save() {
            if (options.cache == null || entry == null) {
                return;
            }
            try {
                write(entry);
            } catch (IOException e) {
                session.report(e);
            }
        }
    }

    Settings(Session session, String key, boolean isFile, SettingsOptions options) {
        this.session = session;
        this.key = key.isEmpty() ? "/" : key;
        this.isFile = isFile;
        this.options = Objects.requireNonNull(options, "options");
        if (!isFile && options.parser != null) {
            throw new IllegalArgumentException("parse applies to settingsFile, and not to a directory");
        }
        poller = new Poller(session, isFile ? key : key + "/", new Scope(session.scope));
        source = isFile ? new SettingsSource.File(poller, options.parser) : new SettingsSource.Directory(poller, this.key);
        try {
            start();
            session.spawn(() -> poller.follow(this::step));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Returns a copy of all values of one version, whereas two calls of a getter may see different versions. A
     * directory has a String for each key, or a ByteBuffer if it is not text. A JSON file has String, Long, Double,
     * Boolean, List, Map and null. A parser's other values, such as dates, keep their types.
     */
    public Map<String, Object> snapshot() {
        return current.snapshot();
    }

    /** Returns the last good version. */
    public Version version() {
        return current;
    }

    /**
     * Returns a text.
     *
     * @throws NotFoundException if the setting is missing
     * @throws InvalidValueException if the setting is not text
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public String getString(String name) {
        return findString(name).orElseThrow(() -> missing(name));
    }

    /**
     * Returns a text, or fallback if the setting is missing.
     *
     * @throws InvalidValueException if the setting is not text
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public String getString(String name, String fallback) {
        return findString(name).orElse(fallback);
    }

    /**
     * Returns an integer.
     *
     * @throws NotFoundException if the setting is missing
     * @throws InvalidValueException if the setting is not a 64-bit integer
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public long getLong(String name) {
        return findLong(name).orElseThrow(() -> missing(name));
    }

    /**
     * Returns an integer, or fallback if the setting is missing.
     *
     * @throws InvalidValueException if the setting is not a 64-bit integer
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public long getLong(String name, long fallback) {
        return findLong(name).orElse(fallback);
    }

    /**
     * Returns a number.
     *
     * @throws NotFoundException if the setting is missing
     * @throws InvalidValueException if the setting is not a number
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public double getDouble(String name) {
        return findDouble(name).orElseThrow(() -> missing(name));
    }

    /**
     * Returns a number, or fallback if the setting is missing.
     *
     * @throws InvalidValueException if the setting is not a number
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public double getDouble(String name, double fallback) {
        return findDouble(name).orElse(fallback);
    }

    /**
     * Returns true or false.
     *
     * @throws NotFoundException if the setting is missing
     * @throws InvalidValueException if the setting is not true or false
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public boolean getBoolean(String name) {
        return findBoolean(name).orElseThrow(() -> missing(name));
    }

    /**
     * Returns true or false, or fallback if the setting is missing.
     *
     * @throws InvalidValueException if the setting is not true or false
     * @throws InvalidNameException if the name has a wrong leading slash
     */
    public boolean getBoolean(String name, boolean fallback) {
        return findBoolean(name).orElse(fallback);
    }

    /** Stops following. The getters keep returning the last values. */
    @Override
    public void close() {
        poller.scope.cancel();
    }

    private Optional<String> findString(String name) {
        return find(name, String.class, "text", text -> text);
    }

    private Optional<Long> findLong(String name) {
        return find(name, Long.class, "a 64-bit integer", text -> parseLong(text.strip()));
    }

    private Optional<Double> findDouble(String name) {
        return find(name, Number.class, "a number", text -> NUMBER.matcher(text.strip()).matches() ? Double.valueOf(text.strip()) : null)
                .map(Number::doubleValue);
    }

    private Optional<Boolean> findBoolean(String name) {
        return find(name, Boolean.class, "true or false", text -> BOOLEANS.get(text.strip().toLowerCase(Locale.ROOT)));
    }

    private static Long parseLong(String text) {
        try {
            return INTEGER.matcher(text).matches() ? Long.valueOf(text) : null; // valueOf alone accepts digits of any script
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private <T> Optional<T> find(String name, Class<T> type, String expected, Function<String, T> parse) {
        Map<String, Object> values = current.values;
        Object value = lookUp(values, name);
        if (name.startsWith("/")) { // a file may have such a name, but a fallback must not hide the usual mistake
            boolean existsWithoutSlash = value == null && lookUp(values, name.replaceFirst("^/+", "")) != null;
            if (existsWithoutSlash || !isFile) {
                throw new InvalidNameException("the name '" + name + "' must be relative to " + key + ", without a leading slash");
            }
        }
        if (value == null) {
            return Optional.empty();
        }
        if (!isFile && value instanceof String text) {
            value = parse.apply(text);
        }
        if (!type.isInstance(value)) { // the message omits the value, which may be a secret
            throw new InvalidValueException("the setting " + name + " in " + key + " is not " + expected);
        }
        return Optional.of(type.cast(value));
    }

    /** Finds a name such as db/hosts/0, or returns null. */
    private static Object lookUp(Object parent, String name) {
        Object exact = child(parent, name);
        int slash = name.indexOf('/');
        if (exact != null || slash < 0) {
            return exact;
        }
        return lookUp(child(parent, name.substring(0, slash)), name.substring(slash + 1));
    }

    private static Object child(Object parent, String name) {
        if (parent instanceof List<?> list && POSITION.matcher(name).matches()) {
            int position = Integer.parseInt(name);
            return position < list.size() ? list.get(position) : null;
        }
        return parent instanceof Map<?, ?> map ? map.get(name) : null;
    }

    private NotFoundException missing(String name) {
        return new NotFoundException("the setting " + name + " is missing in " + key);
    }

    private void start() {
        try {
            accept(source.fetch());
        } catch (UnavailableException | NotFoundException | InvalidValueException e) {
            boolean mayComeLater = e instanceof NotFoundException && mayBeMissing();
            boolean hasCache = loadCache(e instanceof UnavailableException);
            if (!hasCache && !mayComeLater) {
                throw e;
            }
            if (!hasCache && isOptional()) {
                publish(Map.of(), new byte[0]);
            }
            session.report(e);
        }
    }

    private boolean isOptional() {
        return options.presence == SettingsOptions.Presence.OPTIONAL;
    }

    private boolean mayBeMissing() {
        return isFile ? isOptional() : options.presence != SettingsOptions.Presence.REQUIRED;
    }

    private boolean loadCache(boolean keepPosition) {
        if (options.cache == null || !Files.exists(options.cache)) {
            return false;
        }
        try {
            SettingsCache cache = SettingsCache.load(options.cache, source.path());
            boolean wasMissing = isOptional() && cache.body().length == 0;
            current = new Version(wasMissing ? Map.of() : parse(cache.body()), cache);
            saved = cache;
            if (keepPosition) { // so that an older state is noticed
                poller.cluster = cache.cluster();
                poller.index = cache.index();
                fetched = cache.body();
            }
            return true;
        } catch (IOException | RuntimeException e) {
            session.report(e);
            return false;
        }
    }

    private void step() {
        byte[] body = source.fetch();
        if (Arrays.equals(body, fetched)) {
            return;
        }
        Map<String, Object> previous = current.values;
        try {
            accept(body);
            if (!current.values.equals(previous)) {
                options.onChange.accept(this);
            }
        } catch (Throwable e) { // not a reason to pause before the next poll
            session.report(e);
        }
    }

    private Map<String, Object> parse(byte[] body) {
        try {
            return source.parse(body);
        } catch (IllegalArgumentException e) {
            throw new InvalidValueException("the settings " + key + " are not valid: " + e.getMessage());
        }
    }

    private void accept(byte[] body) {
        fetched = body;
        if (body == null) {
            throw new NotFoundException("the settings " + key + " do not exist");
        }
        publish(parse(body), body);
    }

    private void publish(Map<String, Object> values, byte[] body) {
        current = new Version(values, new SettingsCache(source.path(), poller.cluster, poller.index, body));
        if (!options.savesManually) {
            current.save();
        }
    }

    private void write(SettingsCache entry) throws IOException {
        synchronized (saving) {
            if (entry != saved) {
                entry.save(options.cache);
                saved = entry;
            }
        }
    }
}
