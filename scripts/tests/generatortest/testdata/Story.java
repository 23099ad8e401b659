import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.google.gson.JsonParser;
import java.io.FileInputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.WitanApi;
import org.openapitools.client.model.*;
import org.openapitools.client.model.Error;

/** The story of story_test.go, with the client of openapi-generator's target java. */
public final class Story {
    private static final String VALUE = "a&b=c+d 100%\n第二行";
    private static final PrintStream OUT = new PrintStream(System.out, true, UTF_8);
    private static final ApiClient client = new ApiClient();
    private static final WitanApi api = new WitanApi(client);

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
        settings();
        services();
        locks();
        elections();
        queues();
        topics();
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

    private static BatchOp op(BatchAction action, String key, String value) {
        return new BatchOp().op(action).key(key).value(value);
    }

    private static Event write(BatchOp... ops) throws ApiException {
        return api.batch(new BatchRequest().ops(List.of(ops))).getEvents().get(0);
    }

    private static String field(String json, String name) {
        return JsonParser.parseString(json).getAsJsonObject().get(name).getAsString();
    }

    private static void names() throws Exception {
        for (String name : List.of("app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色")) {
            write(op(BatchAction.SET, name, VALUE));
            Node node = api.getKey(name, null, null).getNode();
            print("get:", node.getKey(), node.getValue());
        }
        print("list:", api.getKey("app", null, null).getNode().getNodes().stream().map(Node::getKey).collect(joining(",")));
        String old = "app/old +%颜色";
        write(op(BatchAction.SET, old, VALUE));
        print("delete:", api.deleteKey(old, null, null, null).getNode().getKey());
        printError("missing:", () -> api.getKey(old, null, null));
    }

    private static void conditions() throws Exception {
        Node node = write(op(BatchAction.CREATE, "guarded", "first").ttl(600L)).getNode();
        print("ttl:", node.getTtl() > 0, node.getExpiration().getYear() > 2000);
        printError("exists:", () -> write(op(BatchAction.CREATE, "guarded", "again")));
        Event swap = write(op(BatchAction.COMPARE_AND_SWAP, "guarded", "second").prevIndex(node.getModifiedIndex()));
        print("swap:", swap.getPrevNode().getValue(), swap.getNode().getValue());
        printError("conflict:", () -> write(op(BatchAction.COMPARE_AND_SWAP, "guarded", "third").prevValue("first")));
    }

    private static void follow() throws ApiException {
        long index = write(op(BatchAction.SET, "followed/a", "zero")).getNode().getModifiedIndex();
        EventPage idle = api.getEvents("/followed", index + 1, null, true, "100ms");
        write(op(BatchAction.SET, "followed/a", "one"), op(BatchAction.SET, "followed/b", "two"));
        List<String> seen = new ArrayList<>();
        for (Event event : api.getEvents("/followed", idle.getIndex() + 1, null, true, "30s").getEvents()) {
            seen.add(event.getNode().getValue());
        }
        print("follow:", idle.getEvents().size(), String.join(",", seen));
    }

    private static void settings() throws ApiException {
        api.putSettings("config/web", Map.of("color", "blue", "db", Map.of("port", 5432)), null, null, null);
        Settings first = api.getSettings("config/web", null, null, null);
        Settings same = api.getSettings("config/web", true, first.getView(), "100ms");
        api.putSettings("config/web", Map.of("color", "green"), null, null, null);
        Settings changed = api.getSettings("config/web", true, same.getView(), "30s");
        print("settings:", first.getValues().get("db/port"), same.getValues().get("color"), changed.getValues().get("color"));
    }

    private static void services() throws ApiException {
        api.registerInstance("web", "a", new InstanceFields().address("10.0.0.5:8080").tags(List.of("canary", "eu")), "10m");
        api.updateInstance("web", "a", new InstanceFields().weight(0));
        Instance instance = api.getService("web", List.of("canary", "eu"), null, null, null).getInstances().get(0);
        print("service:", instance.getHost(), instance.getPort(), instance.getWeight(), String.join(",", instance.getTags()));
    }

    private static void locks() throws Exception {
        String name = "a b+c";
        Contender holder = api.acquireLock(name, "10m", null, null, null, null);
        ApiException refused = failure(() -> api.acquireLock(name, "10m", null, null, null, null));
        write(holder.getCheck(), op(BatchAction.SET, "fenced", "held"));
        api.releaseLock(name, api.renewLock(name, holder.getId(), null).getId());
        Lock lock = api.getLock(name);
        print("lock:", lock.getName(), refused.getCode(), LockConflict.fromJson(refused.getResponseBody()).getHolders().size(), lock.getHolderCount());
        printError("fenced:", () -> write(holder.getCheck(), op(BatchAction.SET, "fenced", "lost")));
    }

    private static void elections() throws ApiException {
        boolean vacant = api.getElection("scheduler", null, null, null).getLeader() == null;
        api.campaign("scheduler", Map.of("host", "host-a"), "10m", null, null, null);
        print("election:", vacant, field(api.getElection("scheduler", null, null, null).getLeader().getValue(), "host"));
    }

    private static void queues() throws ApiException {
        NewJobs jobs = new NewJobs().addJobsItem(new JobInput().value(VALUE));
        api.addJobs("mail", jobs, null, null, "once");
        api.addJobs("mail", jobs, null, null, "once");
        Claim claim = api.claimJobs("mail", 1, null, "10m", null, null, null).getClaims().get(0);
        JobState finished = api.finishJob("mail", claim.getId(), null, null, null, null);
        boolean empty = api.claimJobs("mail", 1, null, null, null, null, null) == null;
        print("job:", claim.getValue(), finished.getState(), empty);
    }

    private static void topics() throws ApiException {
        api.publishMessage("deploys", Map.of("text", VALUE), null, null);
        print("topic:", field(api.readMessages("deploys", null, null, null, null, null).getMessages().get(0).getValue(), "text"));
    }
}
