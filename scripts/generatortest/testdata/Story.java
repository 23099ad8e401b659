import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.FileInputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;
import org.openapitools.client.model.Error;

/** The story of story_test.go, with the client of openapi-generator's target java. */
public final class Story {
    private static final String VALUE = "a&b=c+d 100%\n第二行";
    private static final PrintStream OUT = new PrintStream(System.out, true, UTF_8);
    private static final ApiClient client = new ApiClient();
    private static final KeysApi keys = new KeysApi(client);

    public static void main(String[] args) throws Exception {
        client.setBasePath(System.getenv("WITANCTL_ENDPOINTS"));
        client.setReadTimeout(60_000);
        client.setHttpClient(client.getHttpClient().newBuilder().retryOnConnectionFailure(false).build());
        client.setUsername(System.getenv("WITANCTL_USERNAME"));
        client.setPassword(System.getenv("WITANCTL_PASSWORD"));
        String caFile = System.getenv("WITANCTL_CA_FILE");
        if (caFile != null) {
            client.setSslCaCert(new FileInputStream(caFile));
        }
        names();
        conditions();
        follow();
        members();
        settings();
        services();
        locks();
        queues();
        flatKeys();
        client.getHttpClient().connectionPool().evictAll(); // An open HTTP/2 connection keeps the JVM running.
    }

    private static void print(Object... words) {
        OUT.println(Arrays.stream(words).map(String::valueOf).collect(joining(" ")));
    }

    private static ApiException failure(Callable<?> call) throws Exception {
        try {
            call.call();
        } catch (ApiException e) {
            return e;
        }
        throw new AssertionError("the call succeeded");
    }

    private static void printError(String label, Callable<?> call) throws Exception {
        ApiException e = failure(call);
        print(label, e.getCode(), Error.fromJson(e.getResponseBody()).getErrorCode());
    }

    private static void names() throws Exception {
        for (String name : List.of("app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色")) {
            keys.setKey(name).value2(VALUE).execute();
            Node node = keys.getKey(name).execute().getNode();
            print("get:", node.getKey(), node.getValue());
        }
        print("list:", keys.getKey("app").execute().getNode().getNodes().stream().map(Node::getKey).collect(joining(",")));
        String old = "app/old +%颜色";
        keys.setKey(old).value2(VALUE).execute();
        print("delete:", keys.deleteKey(old).execute().getNode().getKey());
        printError("missing:", keys.getKey(old)::execute);
    }

    private static void conditions() throws Exception {
        Node node = keys.setKey("guarded").value2("first").prevExist2(false).ttl2(600L).execute().getNode();
        print("ttl:", node.getTtl() > 0, node.getExpiration().getYear() > 2000);
        printError("exists:", keys.setKey("guarded").value2("again").prevExist2(false)::execute);
        Event swap = keys.setKey("guarded").value2("second").prevIndex(node.getModifiedIndex()).execute();
        print("swap:", swap.getPrevNode().getValue(), swap.getNode().getValue());
        printError("conflict:", keys.setKey("guarded").value2("third").prevValue("first")::execute);
        BatchRequest batch = new BatchRequest()
            .addOpsItem(new BatchOp().op(BatchOp.OpEnum.SET).key("/batch/a b").value("space"))
            .addOpsItem(new BatchOp().op(BatchOp.OpEnum.SET).key("/batch/a+b").value("plus"));
        print("batch:", keys.batch(batch).execute().getEvents().stream().map(event -> event.getNode().getKey()).collect(joining(",")));
    }

    private static void follow() throws ApiException {
        long index = keys.setKey("followed").value2("zero").execute().getNode().getModifiedIndex();
        List<String> seen = new ArrayList<>();
        while (seen.size() < 3) {
            Event event = keys.getKey("followed").wait(true).waitIndex(index + 1).timeout("100ms").execute();
            if (event != null) {
                seen.add(event.getNode().getValue());
                index = event.getNode().getModifiedIndex();
            } else if (seen.isEmpty()) { // Both changes happen while no poll is waiting.
                seen.add("empty");
                keys.setKey("followed").value2("one").execute();
                keys.setKey("followed").value2("two").execute();
            }
        }
        print("follow:", String.join(",", seen));
    }

    private static void members() throws ApiException {
        MembersApi api = new MembersApi(client);
        int before = api.listMembers().execute().getMembers().size();
        Member added = api.addMember(new AddMemberRequest().addPeerURLsItem(System.getenv("PEER_URL"))).execute();
        int during = api.listMembers().execute().getMembers().size();
        api.removeMember(added.getId()).execute();
        print("members:", before, during, api.listMembers().execute().getMembers().size());
    }

    private static void settings() throws ApiException {
        keys.putSettings("config/web", Map.of("color", "blue", "db", Map.of("port", 5432))).execute();
        Settings first = keys.getSettings("config/web").execute();
        Settings same = keys.getSettings("config/web").wait(true).view(first.getView()).timeout("100ms").execute();
        keys.putSettings("config/web", Map.of("color", "green")).execute();
        Settings changed = keys.getSettings("config/web").wait(true).view(same.getView()).timeout("5s").execute();
        print("settings:", first.getValues().get("db/port"), first.getValues().get("color"), same.getValues().get("color"), changed.getValues().get("color"));
    }

    private static void services() throws ApiException {
        ServicesApi api = new ServicesApi(client);
        api.registerInstance("web", "a").ttl("10m").instanceFields(new InstanceFields().address("10.0.0.5:8080")).execute();
        Instance instance = api.getService("web").execute().getServiceInstances().getInstances().get(0);
        TargetGroup group = api.getService("web").format("prometheus").execute().getListTargetGroup().get(0);
        print("service:", instance.getHost(), instance.getPort(), group.getTargets().get(0));
    }

    private static void locks() throws Exception {
        LocksApi api = new LocksApi(client);
        Contender holder = api.acquireLock("nightly").ttl("10m").body("host-a").execute();
        ApiException refused = failure(api.acquireLock("nightly").ttl("10m").body("host-b")::execute);
        api.releaseLock("nightly", holder.getId()).execute();
        print("lock:", holder.getValue(), refused.getCode(), api.getLock("nightly").execute().getHolderCount());
    }

    private static void queues() throws ApiException {
        QueuesApi api = new QueuesApi(client);
        api.addJob("mail").body(VALUE).execute();
        Claim claim = api.claimJob("mail").ttl("10m").execute();
        JobState finished = api.finishJob("mail", claim.getId()).execute();
        print("job:", claim.getValue(), finished.getState(), api.claimJob("mail").execute() == null ? "empty" : "claimed");
    }

    private static void flatKeys() throws ApiException {
        FlatKeysApi api = new FlatKeysApi(client);
        api.putFlatKey("app/a b+%颜色").body(VALUE).execute();
        FlatKey listed = api.getFlatKeys().key("app/a b").prefix(true).execute().getKvs().get(0);
        print("v3:", listed.getKey(), listed.getValue(), api.getFlatKey("app/a b+%颜色").execute());
    }
}
