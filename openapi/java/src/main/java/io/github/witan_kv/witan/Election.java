package io.github.witan_kv.witan;

import java.util.Optional;

/** An election. Its candidates lead in the order in which they arrived. */
public final class Election {
    private final Session session;
    private final String path;
    private final String key;

    Election(Session session, String name) {
        this.session = session;
        path = "/v2/elections/" + Wire.namePath(name);
        key = "/elections/" + name + "/";
    }

    /**
     * Waits until the caller leads, with a value such as its address. Closing the lease resigns.
     *
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Lease campaign(String value) {
        return campaign(value, new LeaseOptions());
    }

    /**
     * Like {@link #campaign(String)}, with a TTL or a timeout.
     *
     * @throws WaitTimeoutException after the timeout. Its status is 409 if another candidate leads, and 0 if the
     *     cluster has given no answer
     * @throws UnavailableException if no thread can be started for the renewals
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Lease campaign(String value, LeaseOptions options) {
        return Lease.acquire(session, new Request("POST", path).withBody(Wire.bytes(value)), options);
    }

    /**
     * Returns the present leader.
     *
     * @throws UnavailableException if no endpoint can serve the request
     * @throws WitanException for the {@linkplain Client errors of any request}
     */
    public Optional<Leader> leader() {
        return leaderIn(session.send(new Request("GET", path)));
    }

    /**
     * Returns the present leader, and then each change. It may skip a leader that led only briefly. This call sends no
     * request, so all errors come from the {@link Feed}.
     */
    public Feed<Optional<Leader>> observe() {
        Poller poller = new Poller(session, key, new Scope());
        return new Feed<>(poller, new Observer(poller));
    }

    private static Optional<Leader> leaderIn(Response response) {
        Fields fields = response.json();
        if (!fields.has("leader")) {
            return Optional.empty();
        }
        Fields leader = fields.object("leader");
        return Optional.of(new Leader(leader.number("token"), leader.itemData()));
    }

    private final class Observer implements Feed.Source<Optional<Leader>> {
        private final Poller poller;
        private boolean hasStarted;
        private Optional<Leader> previous = Optional.empty();

        Observer(Poller poller) {
            this.poller = poller;
        }

        @Override
        public Optional<Leader> fetch(double deadline) {
            Long token = hasStarted ? previous.map(Leader::token).orElse(0L) : null;
            Optional<Leader> leader = leaderIn(poller.poll(new Request("GET", path).with("token", token), hasStarted, deadline));
            if (hasStarted && leader.equals(previous)) {
                return null;
            }
            hasStarted = true;
            previous = leader;
            return leader;
        }
    }
}
