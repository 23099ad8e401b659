package story;

import static story.Support.*;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.List;

/** The steps that watch, with jetcd. story_test.go describes them. */
final class Watches {
    private final Client client;
    private final KV kv;

    Watches() throws Exception {
        client = builder("app").build();
        kv = client.getKVClient();
    }

    String leaseExpiry() throws Exception {
        try (var feed = new Feed(client, "expiring", WatchOption.builder().withNoPut(true))) {
            await(kv.put(bytes("expiring"), bytes(""), PutOption.builder().withLeaseId(grant(client, 5)).build()));
            return feed.events(1).get(0).getEventType().name();
        }
    }

    String watch() throws Exception {
        try (var feed = new Feed(client, "watch/", WatchOption.builder().isPrefix(true).withPrevKV(true))) {
            put(client, "watch/a", "1");
            put(client, "watch/a", "2");
            await(kv.delete(bytes("watch/a")));
            return commas(feed.events(3).stream().map(Watches::describe).toList());
        }
    }

    private static String describe(WatchEvent event) {
        return event.getEventType() + "(" + event.getPrevKV().getValue() + ">" + event.getKeyValue().getValue() + ")";
    }

    String watchHistory() throws Exception {
        long first = put(client, "history", "1");
        put(client, "history", "2");
        await(kv.delete(bytes("history")));
        try (var feed = new Feed(client, "history", WatchOption.builder().withRevision(first).withNoDelete(true))) {
            put(client, "history", "3");
            return feed.values(3);
        }
    }

    long watchLargeRevision() throws Exception {
        for (String key : List.of("big/a", "big/b", "big/c")) {
            await(kv.put(bytes(key), MIB));
        }
        // The watch may be on a member that has yet to apply the puts.
        WatchOption.Builder deletes = WatchOption.builder().withNoPut(true);
        try (var feed = new Feed(client, "big/", deletes.isPrefix(true).withPrevKV(true))) {
            await(kv.delete(bytes("big/"), DeleteOption.builder().isPrefix(true).build()));
            return feed.events(3).stream().filter(event -> event.getPrevKV().getValue().equals(MIB)).count();
        }
    }

    String watchProgress() throws Exception {
        try (var feed = new Feed(client, "idle", WatchOption.builder())) {
            long written = put(client, "busy", "");
            // etcd drops a request that it cannot answer at once.
            while (!feed.hasNext() || feed.next().getHeader().getRevision() < written) {
                feed.watcher.requestProgress();
                Thread.sleep(100);
            }
            return "reported";
        }
    }

    String forbiddenWatch() throws Exception {
        return refusal(() -> Feed.firstValues(client, "~secret", 0));
    }
}
