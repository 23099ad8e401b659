package story;

import static story.Support.*;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The steps around a compaction, a killed member and an expired token, with jetcd. story_test.go describes them. */
final class Disruptions {
    // What one step prepares for later ones.
    private final Semaphore renewals = new Semaphore(0);
    private Client client;
    private Feed news;
    private ByteSequence heldKey;
    private Client idleReader;
    private Client idleWatcher;
    private Client idleRenewer;
    private long idleLease;
    private Client busyRenewer;

    Disruptions() throws Exception {
        client = builder("app").build();
    }

    String followNews() throws Exception {
        news = new Feed(client, "news", WatchOption.builder());
        return "ready";
    }

    String news() throws Exception {
        return news.values(1);
    }

    String compactedRead() throws Exception {
        GetOption compacted = GetOption.builder().withRevision(2).build();
        return refusal(() -> await(client.getKVClient().get(bytes("news"), compacted)));
    }

    String compactedWatch() throws Exception {
        return refusal(() -> Feed.firstValues(client, "news", 2));
    }

    /** jetcd sends each new stream to the next member. */
    String prepareFailure(String leaderId, String follower) throws Exception {
        while (news.memberId != Long.parseUnsignedLong(leaderId)) {
            news.close();
            followNews();
        }
        long lease = grant(client, 30);
        keepAlive(client, lease, renewals::release);
        heldKey = await(client.getLockClient().lock(bytes("held"), lease)).getKey();
        return "ready";
    }

    private static void keepAlive(Client client, long lease, Runnable onRenewal) {
        client.getLeaseClient().keepAlive(lease, Observers.observer(renewal -> onRenewal.run()));
    }

    String putAfterFailure() throws Exception {
        eventually(() -> client.getKVClient().put(bytes("survivor"), bytes("written")));
        return get(client, "survivor");
    }

    String lockAfterFailure() throws Exception {
        renewals.drainPermits();
        boolean renewed = renewals.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        boolean exists = eventually(() -> client.getKVClient().get(heldKey)).getCount() == 1;
        return renewed && exists ? "held" : "lost";
    }

    String prepareExpiry(String url) throws Exception {
        idleReader = logIn(url);
        idleWatcher = logIn(url);
        idleRenewer = logIn(url);
        idleLease = grant(idleRenewer, 300);
        busyRenewer = builder("renewer").endpoints(url).build();
        keepAlive(busyRenewer, grant(busyRenewer, 9), () -> {});
        client = logIn(url);
        return followNews();
    }

    private static Client logIn(String url) throws Exception {
        Client other = builder("app").endpoints(url).build();
        get(other, "news");
        return other;
    }

    String getAfterExpiry() throws Exception {
        return refusal(() -> get(idleReader, "news"));
    }

    String watchAfterExpiry(String revision) throws Exception {
        return refusal(() -> Feed.firstValues(idleWatcher, "news", Long.parseLong(revision)));
    }

    String renewalAfterExpiry() throws Exception {
        return refusal(() -> await(idleRenewer.getLeaseClient().keepAliveOnce(idleLease)).getTTL());
    }

    String tokenKeptByRenewals() throws Exception {
        var renewal = busyRenewer.getLeaseClient().keepAliveOnce(idleLease);
        return refusal(() -> await(renewal.thenApply(response -> "accepted")));
    }
}
