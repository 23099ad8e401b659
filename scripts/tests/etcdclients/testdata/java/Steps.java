package story;

import static story.Support.*;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.Maintenance;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The steps on a healthy cluster that need no watch, with jetcd. story_test.go describes them. */
final class Steps {
    private static final GetOption PREFIX = GetOption.builder().isPrefix(true).build();

    private final Client client;
    private final KV kv;

    Steps() throws Exception {
        client = builder("app").build();
        kv = client.getKVClient();
    }

    /** Returns how a new client fails. */
    private static String refusedClient(ClientBuilder builder) throws Exception {
        try (Client other = builder.waitForReady(false).build()) {
            return refusal(() -> get(other, "keys/a"));
        }
    }

    String unknownCa() throws Exception {
        return refusedClient(builder("app").sslContext(tls -> {}));
    }

    String wrongPassword() throws Exception {
        return refusedClient(builder("app").password(bytes("wrong")));
    }

    String forbiddenPut() throws Exception {
        return refusal(() -> put(client, "~secret", ""));
    }

    String keys() throws Exception {
        put(client, "keys/a", "1");
        put(client, "keys/b", "2");
        put(client, "keys/c", "3");
        put(client, "keys/a", "4");
        KeyValue a = await(kv.get(bytes("keys/a"))).getKvs().get(0);
        GetOption descending = GetOption.builder().isPrefix(true).withSortOrder(GetOption.SortOrder.DESCEND).build();
        GetResponse listed = await(kv.get(bytes("keys/"), descending));
        await(kv.delete(bytes("keys/b")));
        return words(a.getValue(), a.getVersion(), keysOf(listed), get(client, "keys/b"));
    }

    String largeValue() throws Exception {
        await(kv.put(bytes("large"), MIB));
        boolean intact = await(kv.get(bytes("large"))).getKvs().get(0).getValue().equals(MIB);
        String tooLarge = refusal(() -> await(kv.put(bytes("large"), allByteValues(7 << 18))));
        return words(intact ? "intact" : "damaged", tooLarge);
    }

    String pages() throws Exception {
        for (String key : List.of("pages/a", "pages/b", "pages/c")) {
            put(client, key, "");
        }
        GetOption.Builder page = GetOption.builder().withRange(bytes("pages0")).withLimit(2);
        GetResponse first = await(kv.get(bytes("pages/"), page.build()));
        put(client, "pages/d", "");
        page.withRevision(first.getHeader().getRevision());
        GetResponse second = await(kv.get(bytes(first.getKvs().get(1).getKey() + "\0"), page.build()));
        return words(keysOf(first), keysOf(second));
    }

    String transaction() throws Exception {
        put(client, "txn", "first");
        TxnResponse first = swap("second");
        TxnResponse second = swap("third");
        KeyValue read = second.getGetResponses().get(0).getKvs().get(0);
        return words(first.isSucceeded(), second.isSucceeded(), read.getValue());
    }

    private TxnResponse swap(String value) throws Exception {
        return await(kv.txn()
            .If(new Cmp(bytes("txn"), Cmp.Op.EQUAL, CmpTarget.value(bytes("first"))))
            .Then(Op.put(bytes("txn"), bytes(value), PutOption.DEFAULT))
            .Else(Op.get(bytes("txn"), GetOption.DEFAULT))
            .commit());
    }

    String lease() throws Exception {
        var leases = client.getLeaseClient();
        long id = grant(client, 60);
        PutOption onLease = PutOption.builder().withLeaseId(id).build();
        await(kv.put(bytes("lease/key"), bytes(""), onLease));
        var keys = await(leases.timeToLive(id, LeaseOption.builder().withAttachedKeys().build())).getKeys();
        long ttl = await(leases.keepAliveOnce(id)).getTTL();
        await(leases.revoke(id));
        String left = get(client, "lease/key");
        return words(commas(keys), ttl, left, refusal(() -> await(kv.put(bytes("lease/key"), bytes(""), onLease))));
    }

    String lock() throws Exception {
        Lock locks = client.getLockClient();
        var first = await(locks.lock(bytes("lock"), grant(client, 60)));
        var second = locks.lock(bytes("lock"), grant(client, 60));
        while (await(kv.get(bytes("lock/"), PREFIX)).getCount() < 2) {
            Thread.sleep(20);
        }
        boolean early = second.isDone();
        await(locks.unlock(first.getKey()));
        String key = await(second).getKey().toString();
        boolean acquired = keysOf(await(kv.get(bytes("lock/"), PREFIX))).equals(key);
        return words(early ? "shared" : "excluded", acquired ? "acquired" : "lost");
    }

    String election() throws Exception {
        Election elections = client.getElectionClient();
        var name = bytes("election");
        String before = leaderOf("election");
        Observer observer = new Observer();
        elections.observe(name, observer);

        var first = await(elections.campaign(name, grant(client, 60), bytes("one"))).getLeader();
        observer.awaitChange();
        var second = elections.campaign(name, grant(client, 60), bytes("three"));
        await(elections.proclaim(first, bytes("two")));
        observer.awaitChange();
        await(elections.resign(first));
        await(second);
        observer.awaitChange();
        return words(before, commas(observer.seen));
    }

    private String leaderOf(String election) throws Exception {
        try {
            return await(client.getElectionClient().leader(bytes(election))).getKv().getValue().toString();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof NoLeaderException) {
                return "none";
            }
            throw e;
        }
    }

    private static final class Observer implements Election.Listener {
        final List<Object> seen = new ArrayList<>();
        private final BlockingQueue<Object> changes = new LinkedBlockingQueue<>();

        void awaitChange() throws InterruptedException {
            seen.add(changes.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        }

        @Override
        public void onNext(LeaderResponse response) {
            changes.add(response.getKv().getValue());
        }

        @Override
        public void onError(Throwable error) {
            changes.add(error);
        }

        @Override
        public void onCompleted() {
            changes.add("ended");
        }
    }

    String namespace() throws Exception {
        try (Client tenant = builder("app").namespace(bytes("tenant/")).build()) {
            put(tenant, "key", "");
            GetResponse inside = await(tenant.getKVClient().get(bytes("k"), PREFIX));
            return words(keysOf(inside), keysOf(await(kv.get(bytes("tenant/"), PREFIX))));
        }
    }

    String members() throws Exception {
        List<Member> members = await(client.getClusterClient().listMember()).getMembers();
        long leader = await(client.getMaintenanceClient().statusMember(ENDPOINTS[0])).getLeader();
        List<String> names = members.stream().map(Member::getName).sorted().toList();
        return words(commas(names), members.stream().anyMatch(member -> member.getId() == leader));
    }

    int maintenance() throws Exception {
        try (Client root = builder("root").build()) {
            Maintenance maintenance = root.getMaintenanceClient();
            await(maintenance.defragmentMember(ENDPOINTS[0]));
            return await(maintenance.listAlarms()).getAlarms().size();
        }
    }

    String hash() throws Exception {
        try (Client root = builder("root").build()) {
            return await(root.getMaintenanceClient().hashKV(ENDPOINTS[0], 0)).getHash() != 0 ? "hashed" : "0";
        }
    }

    String snapshot() throws Exception {
        try (Client root = builder("root").build()) {
            long size = await(root.getMaintenanceClient().snapshot(OutputStream.nullOutputStream()));
            return size > 0 ? "saved" : "empty";
        }
    }

    String users() throws Exception {
        try (Client root = builder("root").build(); Client reader = builder("reader").build()) {
            Auth auth = root.getAuthClient();
            await(auth.roleAdd(bytes("readers")));
            await(auth.roleGrantPermission(bytes("readers"), bytes("keys/"), bytes("keys0"), Permission.Type.READ));
            await(auth.userAdd(bytes("reader"), PASSWORD));
            await(auth.userGrantRole(bytes("reader"), bytes("readers")));
            String duplicate = refusal(() -> await(auth.userAdd(bytes("reader"), PASSWORD)));

            String read = get(reader, "keys/a");
            String write = refusal(() -> put(reader, "keys/a", "5"));
            await(auth.userDelete(bytes("reader")));
            return words(duplicate, read, write, refusedClient(builder("reader")));
        }
    }
}
