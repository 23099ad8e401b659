package io.github.witan_kv.witan;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Reads and writes of keys. */
record Keys(Session session) {
    /** Returns a cheap read, which tells the cluster's index. */
    static Request probe(String key) {
        return request("GET", key).with("quorum", true).with("keysOnly", true).with("limit", 1);
    }

    static List<Event> events(Fields page) {
        return page.objects("events").stream().map(Keys::event).toList();
    }

    Node get(String key, List<ReadOption> options) {
        Response response = session.send(read(Wire.checkKey(key), options));
        return node(response.json().object("node"), response.index());
    }

    Listing list(String directory, List<ReadOption> options) {
        // A role's pattern /app/* matches /app/, but not /app.
        Request request = read(Wire.checkDirectory(directory) + "/", options);
        Response response = session.send(request.with("recursive", options.contains(ReadOption.RECURSIVE)));
        Fields listed = response.json().object("node");
        if (!listed.flag("dir")) {
            throw new WitanException(directory + " is not a directory; read it with get");
        }
        List<Node> nodes = new ArrayList<>();
        addDescendants(nodes, listed, response.index());
        return new Listing(List.copyOf(nodes), response.index());
    }

    Node set(String key, byte[] data, WriteOptions options) {
        Map<String, Object> parameters = options.ofSet();
        Request request = write("PUT", key, parameters);
        if (parameters.containsKey("prevValue")) { // a form keeps that value out of the URL, and so out of logs
            request = request.with("value", Objects.requireNonNull(data, "data")).asForm();
        } else {
            request = request.with("raw", true).withBody(data);
        }
        Fields fields = session.send(request).json().object("node");
        return node(fields, data.clone(), fields.number("modifiedIndex"));
    }

    void delete(String key, WriteOptions options) {
        session.send(write("DELETE", key, options.ofDelete())).json();
    }

    List<Event> batch(List<Op> ops) {
        JsonArray array = new JsonArray();
        ops.forEach(op -> array.add(op.json));
        JsonObject body = new JsonObject();
        body.add("ops", array);
        return events(session.send(new Request("POST", "/v2/batch").with("encoding", "base64").withJson(body)).json());
    }

    private static Request request(String method, String key) {
        return new Request(method, "/v2/keys" + Wire.quote(key));
    }

    private static Request read(String key, List<ReadOption> options) {
        Request read = request("GET", key).with("encoding", "base64");
        return options.contains(ReadOption.STALE) ? read.with("maxStale", 0) : read.with("quorum", true);
    }

    private static Request write(String method, String key, Map<String, Object> parameters) {
        Request request = request(method, Wire.checkKey(key));
        for (Map.Entry<String, Object> parameter : parameters.entrySet()) {
            request = request.with(parameter.getKey(), parameter.getValue());
        }
        return request;
    }

    private static void addDescendants(List<Node> nodes, Fields parent, long readIndex) {
        for (Fields child : parent.objects("nodes")) {
            nodes.add(node(child, readIndex));
            addDescendants(nodes, child, readIndex);
        }
    }

    private static Event event(Fields fields) {
        long index = fields.object("node").number("modifiedIndex");
        Optional<Node> previous = fields.has("prevNode") ? Optional.of(node(fields.object("prevNode"), index - 1)) : Optional.empty();
        return new Event(fields.text("action"), node(fields.object("node"), index), previous);
    }

    private static Node node(Fields fields, long readIndex) {
        return node(fields, fields.base64("value"), readIndex);
    }

    private static Node node(Fields fields, byte[] data, long readIndex) {
        String key = fields.has("key") ? fields.text("key") : "/";
        Optional<Duration> ttl = fields.has("ttl") ? Optional.of(Duration.ofSeconds(fields.number("ttl"))) : Optional.empty();
        return new Node(key, data, fields.flag("dir"), ttl, fields.number("createdIndex"), fields.number("modifiedIndex"), readIndex);
    }
}
