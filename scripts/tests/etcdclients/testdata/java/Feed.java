package story;

import static story.Support.TIMEOUT_SECONDS;
import static story.Support.bytes;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A watch whose responses and errors wait in a queue. */
final class Feed implements AutoCloseable {
    final Watch.Watcher watcher;
    /** The member that has created the watch. */
    final long memberId;

    private final BlockingQueue<Object> queue = new LinkedBlockingQueue<>();

    /** Returns once the watch is created. */
    Feed(Client client, String key, WatchOption.Builder options) throws Exception {
        WatchOption option = options.withCreateNotify(true).build();
        watcher = client.getWatchClient().watch(bytes(key), option, queue::add, this::onError);
        try {
            memberId = next().getHeader().getMemberId();
        } catch (ExecutionException e) {
            watcher.close(); // jetcd would try a forbidden watch forever
            throw e;
        }
    }

    /** jetcd also reports the errors after which it resumes the watch by itself. */
    private void onError(Throwable error) {
        boolean lostMember = EtcdExceptionFactory.toEtcdException(error).getErrorCode() == ErrorCode.UNAVAILABLE;
        boolean expiredToken = String.valueOf(error.getMessage()).contains("invalid auth token");
        if (lostMember || expiredToken) {
            System.err.println("the watch resumes after " + error);
        } else {
            queue.add(error);
        }
    }

    WatchResponse next() throws Exception {
        Object item = queue.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (item == null) {
            throw new TimeoutException("the watch is silent");
        }
        if (item instanceof Throwable error) {
            throw new ExecutionException(error);
        }
        return (WatchResponse) item;
    }

    boolean hasNext() {
        return !queue.isEmpty();
    }

    /** Returns the events of as many responses as it takes to have at least count. */
    List<WatchEvent> events(int count) throws Exception {
        List<WatchEvent> events = new ArrayList<>();
        while (events.size() < count) {
            events.addAll(next().getEvents());
        }
        return events;
    }

    String values(int count) throws Exception {
        return Support.commas(events(count).stream().map(event -> event.getKeyValue().getValue()).toList());
    }

    /** Returns the values of the first response with events of a new watch. */
    static String firstValues(Client client, String key, long revision) throws Exception {
        try (var feed = new Feed(client, key, WatchOption.builder().withRevision(revision))) {
            return feed.values(1);
        }
    }

    @Override
    public void close() {
        watcher.close();
    }
}
