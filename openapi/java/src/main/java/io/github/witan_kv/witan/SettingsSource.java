package io.github.witan_kv.witan;

import com.google.gson.JsonObject;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/** Where settings are stored. */
sealed interface SettingsSource {
    /** Returns the path of the request. */
    String path();

    /** Returns the settings, or null if they do not exist. After the first call, it waits for a change. */
    byte[] fetch();

    /** Throws IllegalArgumentException if body is broken. */
    Map<String, Object> parse(byte[] body);

    /** One key for each setting. All values are text. */
    final class Directory implements SettingsSource {
        private final Poller poller;
        private final String path;
        private String view = "";

        Directory(Poller poller, String key) {
            this.poller = poller;
            path = "/v2/settings" + Wire.quote(key);
        }

        @Override
        public String path() {
            return path;
        }

        @Override
        public byte[] fetch() {
            boolean waits = !view.isEmpty() && !poller.cluster.isEmpty();
            Fields fields = poller.read(new Request("GET", path).with("view", waits ? view : null), waits, Time.NEVER).json();
            view = fields.text("view");
            if (!fields.flag("exists")) {
                return null;
            }
            JsonObject body = new JsonObject();
            body.add("values", fields.json().get("values"));
            body.add("base64", fields.has("base64") ? fields.json().get("base64") : new JsonObject());
            return Wire.bytes(body.toString());
        }

        @Override
        public Map<String, Object> parse(byte[] body) {
            Fields fields = Fields.parse(body);
            if (fields == null) {
                throw new IllegalArgumentException("it must be a JSON object");
            }
            Map<String, Object> values = new LinkedHashMap<>(fields.textMap("values"));
            Base64.Decoder decoder = Base64.getDecoder();
            fields.textMap("base64").forEach((name, data) ->
                    values.put(new String(decoder.decode(name), StandardCharsets.UTF_8), ByteBuffer.wrap(decoder.decode(data))));
            return values;
        }
    }

    /** A file in one key. */
    final class File implements SettingsSource {
        private final Poller poller;
        private final SettingsOptions.Parser parser; // null for JSON
        private boolean isCurrent;

        File(Poller poller, SettingsOptions.Parser parser) {
            this.poller = poller;
            this.parser = parser;
        }

        @Override
        public String path() {
            return "/v2/keys" + Wire.quote(poller.key);
        }

        @Override
        public byte[] fetch() {
            Request request = new Request("GET", path());
            while (isCurrent) {
                isCurrent = false; // after an error, the file is read again too
                Request change = request.with("waitIndex", poller.index + 1).with("maxStale", Poller.MAX_STALE);
                isCurrent = poller.read(change, true, Time.NEVER).status() == 204;
            }
            Response response = poller.read(request.with("quorum", true).with("raw", true), false, Time.NEVER);
            if (response.status() != 200 && response.status() != 404) {
                throw response.error();
            }
            isCurrent = true;
            return response.status() == 200 ? response.body() : null;
        }

        @Override
        public Map<String, Object> parse(byte[] body) {
            String text = decode(body);
            if (parser == null) {
                return StrictJson.parseObject(text);
            }
            Object result;
            try {
                result = parser.parse(text);
            } catch (SyntaxException e) {
                throw new IllegalArgumentException("the parser has failed with " + e.getMessage());
            } catch (Throwable e) { // its text may quote a password, so it is not even kept as the cause
                throw new IllegalArgumentException("the parser has failed with " + e.getClass().getSimpleName());
            }
            if (!(result instanceof Map<?, ?> mapping)) {
                throw new IllegalArgumentException("the parser must return a mapping");
            }
            return SettingsValues.copy(mapping);
        }

        /** Accepts UTF-16 with a byte order mark, as PowerShell saves it, and removes the mark of either encoding. */
        private static String decode(byte[] body) {
            int mark = body.length < 2 ? 0 : ByteBuffer.wrap(body).getChar();
            Charset charset = mark == 0xfeff || mark == 0xfffe ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
            try {
                String text = charset.newDecoder().decode(ByteBuffer.wrap(body)).toString();
                return text.startsWith("\ufeff") ? text.substring(1) : text;
            } catch (CharacterCodingException e) {
                throw new IllegalArgumentException("it is not " + charset + " text");
            }
        }
    }
}
