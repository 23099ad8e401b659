package io.github.witan_kv.witan;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;

/** Immutable options of settings. Each method returns a changed copy. */
public final class SettingsOptions {
    /** Reads the text of a settings file. */
    @FunctionalInterface
    public interface Parser {
        /**
         * Returns a Map, whose values may be further maps and lists.
         *
         * @throws Exception if the text is not valid. It becomes an InvalidValueException that names only its type,
         *     because its message may quote a password. A {@link SyntaxException} adds the position
         */
        Object parse(String text) throws Exception;
    }

    /** Whether the key must exist at the start. By default, a file must and a directory need not. */
    enum Presence { DEFAULT, OPTIONAL, REQUIRED }

    final Path cache;
    final Consumer<Settings> onChange;
    final Parser parser;
    final Presence presence;
    final boolean savesManually;

    /** Creates the defaults: no cache, no callback, and JSON for a file. */
    public SettingsOptions() {
        this(null, settings -> {}, null, Presence.DEFAULT, false);
    }

    private SettingsOptions(Path cache, Consumer<Settings> onChange, Parser parser, Presence presence, boolean savesManually) {
        this.cache = cache;
        this.onChange = onChange;
        this.parser = parser;
        this.presence = presence;
        this.savesManually = savesManually;
    }

    /** Keeps the settings in a file, so that your program can start while the cluster is down. */
    public SettingsOptions cache(Path file) {
        return new SettingsOptions(file.toAbsolutePath(), onChange, parser, presence, savesManually);
    }

    /**
     * Has callback called after each change, but not for the first version. It runs on a thread of the client, and the
     * next change waits until it returns. Whatever it throws goes to {@link ClientBuilder#onError}.
     */
    public SettingsOptions onChange(Consumer<Settings> callback) {
        return new SettingsOptions(cache, Objects.requireNonNull(callback, "callback"), parser, presence, savesManually);
    }

    /**
     * Reads a settings file in another format than JSON, as in {@code parse(text -> new Yaml().load(text))}. The parser
     * receives text without a byte order mark, once for each version. The cache keeps the file as it is.
     */
    public SettingsOptions parse(Parser parser) {
        return new SettingsOptions(cache, onChange, Objects.requireNonNull(parser, "parser"), presence, savesManually);
    }

    /**
     * Starts without values if a file does not exist yet, reports that, and follows its key. The cache
     * then records that the file or directory is missing, so your program also starts during an outage.
     */
    public SettingsOptions optional() {
        return new SettingsOptions(cache, onChange, parser, Presence.OPTIONAL, savesManually);
    }

    /** Throws NotFoundException at the start if a directory does not exist and there is no cache, as for a file. */
    public SettingsOptions required() {
        return new SettingsOptions(cache, onChange, parser, Presence.REQUIRED, savesManually);
    }

    /**
     * Writes the cache only when you call {@link Settings.Version#save}, so that a version that your program rejects does
     * not replace a good one.
     */
    public SettingsOptions saveManually() {
        return new SettingsOptions(cache, onChange, parser, presence, true);
    }
}
