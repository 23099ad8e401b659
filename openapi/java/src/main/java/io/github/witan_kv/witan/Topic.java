package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/** A topic, which delivers each message to all subscribers. It need not be created first. */
public final class Topic {
    private final Session session;
    private final String path;
    private final String key;

    Topic(Session session, String name) {
        this.session = session;
        path = "/v2/topics/" + Wire.namePath(name);
        key = "/topics/" + name + "/";
    }

    /**
     * Adds a message, which is kept for 24 hours, and returns its ID. It retries like {@link JobQueue#push(String)}.
     *
     * @throws UnavailableException at once if no endpoint can serve the request. Nothing was added
     * @throws OutcomeUnknownException if no retry has succeeded
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public String publish(String value) {
        return JobQueue.append(session, new Request("POST", path + "/messages").withBody(Wire.bytes(value)), JobQueue.APPEND_TIMEOUT);
    }

    /**
     * Like {@link #publish(String)}, with the same errors. The message is kept for the given time, and the retries last
     * for up to timeout.
     *
     * @throws IllegalArgumentException unless the timeout is positive
     */
    public String publish(byte[] data, Duration keep, Duration timeout) {
        Request request = new Request("POST", path + "/messages").with("keep", Wire.duration(Time.seconds(keep))).withBody(data);
        return JobQueue.append(session, request, timeout);
    }

    /**
     * Returns the messages that are published after this call, in order.
     *
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Feed<Message> subscribe() {
        Poller start = new Poller(session, key, session.scope);
        Response response = start.read(new Request("GET", path + "/messages").with("after", "now"), false, Time.NEVER);
        return feed(start, response, null);
    }

    /**
     * Like {@link #subscribe()}, but the cluster stores the position, and a later subscriber of that name continues
     * there. A message counts as processed when you ask for the next one.
     *
     * @throws InvalidNameException if the name is empty, is . or .., or has a slash
     * @throws UnavailableException if no endpoint can serve the request
     * @throws OutcomeUnknownException if the subscriber may have been stored
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Feed<Message> subscribe(String name) {
        Request subscriber = new Request("PUT", path + "/subscribers/" + Wire.namePath(name)).asRepeatable();
        return feed(new Poller(session, key, session.scope), session.send(subscriber), subscriber);
    }

    private Feed<Message> feed(Poller start, Response response, Request subscriber) {
        Poller poller = Feed.pollerAfter(start);
        return new Feed<>(poller, new Subscription(poller, response.json().text("position"), subscriber));
    }

    private final class Subscription implements Feed.Source<Message> {
        private final Poller poller;
        private final Request subscriber; // null without a name
        private final Deque<Message> unread = new ArrayDeque<>();
        private String position;
        private Message unsaved;

        Subscription(Poller poller, String position, Request subscriber) {
            this.poller = poller;
            this.position = position;
            this.subscriber = subscriber;
        }

        @Override
        public Message fetch(double deadline) {
            if (subscriber != null && unsaved != null) {
                save(deadline);
            }
            if (unread.isEmpty()) {
                readPage(deadline);
            }
            unsaved = unread.poll();
            return unsaved;
        }

        private void readPage(double deadline) {
            Fields page = poller.poll(new Request("GET", path + "/messages").with("after", position), true, deadline).json();
            if (page.number("missed") > 0) {
                session.report(new HistoryClearedException(page.number("missed") + " messages in " + key + " expired or were deleted before they were read"));
            }
            page.objects("messages").forEach(item -> unread.add(new Message(item.text("id"), item.itemData())));
            position = page.text("position");
        }

        private void save(double deadline) {
            try {
                session.send(subscriber.with("position", unsaved.id()), poller.scope, session.timeout, deadline + Poller.GRACE).json();
            } catch (UnavailableException | OutcomeUnknownException e) { // the next position covers this one
                poller.scope.check();
                session.report(e);
            }
            unsaved = null;
        }
    }
}
