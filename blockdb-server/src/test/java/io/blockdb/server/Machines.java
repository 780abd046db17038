package io.blockdb.server;

import static io.blockdb.testing.Await.await;

import io.blockdb.server.Machine.Answer;
import io.blockdb.server.security.tls.TestAuthority;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The machines of one cluster, as a careful operator's script sees them: through HTTP. */
final class Machines implements AutoCloseable {

    /** Small enough for many servers in one heap. */
    static final Map<String, String> SMALL = Map.of(
            "database.memtable_size_limit", "4MB",
            "database.page_cache_size", "4MB",
            "database.disk_reserve", "0",
            "cluster.election_timeout", "1000",
            "cluster.heartbeat_interval", "300");

    final List<Machine> members = new CopyOnWriteArrayList<>();

    /** The settings of machines that start from now on. */
    final Map<String, String> settings = new HashMap<>(SMALL);

    private final Path root;
    private final String prefix;
    private final int shards;
    private final boolean wired;
    private int created;
    private @Nullable TestAuthority authority;

    Machines(Path root, int shards, boolean wired) {
        this(root, "node", shards, wired);
    }

    /** @param prefix how the machines' names begin, which tells clusters apart in one log */
    Machines(Path root, String prefix, int shards, boolean wired) {
        this.root = root;
        this.prefix = prefix;
        this.shards = shards;
        this.wired = wired;
    }

    /** Starts three machines, and waits until they are a whole cluster. */
    void form() throws Exception {
        for (int i = 0; i < 3; i++) {
            members.add(create(Ports.reserveForMember()));
        }
        for (Machine member : members) {
            start(member);
        }
        awaitWhole();
    }

    /** A machine with a new name and no data. It is no member yet. */
    Machine create(int port) {
        String name = prefix + ++created;
        return new Machine(name, root.resolve(name), port, wired);
    }

    /** The same member on another port. */
    Machine moved(Machine member) throws IOException {
        Machine moved = new Machine(member.name, member.directory, Ports.reserveForMember(), wired);
        members.set(members.indexOf(member), moved);
        return moved;
    }

    /** From now on, a machine that starts without a certificate gets one for a year. */
    void useCertificates() throws Exception {
        authority = new TestAuthority(root.resolve("certificates"), Duration.ofDays(3650));
    }

    /** Replaces the files of a machine's certificate. */
    void issueCertificate(Machine machine, Duration validFor) throws IOException {
        try {
            machine.certificate.putAll(
                    Objects.requireNonNull(authority).issue(machine.name, validFor, "127.0.0.1", Cable.HOST));
        } catch (Exception e) {
            throw new IOException("no certificate for " + machine.name, e);
        }
    }

    /** Gives a machine a certificate, if the cluster uses them and it has none. */
    void issueFirstCertificate(Machine machine) throws IOException {
        if (authority != null && machine.certificate.isEmpty()) {
            issueCertificate(machine, Duration.ofDays(365));
        }
    }

    /** Starts a machine with the list of all members. */
    void start(Machine machine) throws IOException {
        issueFirstCertificate(machine);
        Map<String, String> own = new HashMap<>(settings);
        own.put("cluster.node_id", machine.name);
        own.put("cluster.peers", members.stream().map(Machine::entry).collect(Collectors.joining(",")));
        own.put("cluster.shards", Integer.toString(shards));
        machine.start(own);
    }

    /** Has all connections to each machine lead to the next one. After the returned step, new connections are right again. */
    static Runnable swapAddresses(List<Machine> swapped) throws IOException {
        for (int i = 0; i < swapped.size(); i++) {
            Cable cable = swapped.get(i).cable();
            cable.leadTo(swapped.get((i + 1) % swapped.size()).port + Ports.MEMBER_DISTANCE);
            cable.reset();
        }
        return () -> swapped.forEach(each -> each.cable().leadTo(each.port + Ports.MEMBER_DISTANCE));
    }

    void printHealth(String heading) throws InterruptedException {
        System.out.println(heading);
        for (Machine member : members) {
            System.out.println(member.name + " ends with " + member.get("/cluster/health"));
        }
    }

    List<Machine> othersThan(Machine machine) {
        return members.stream().filter(other -> !other.equals(machine)).toList();
    }

    Machine otherThan(Machine machine) {
        return members.get(members.get(0).equals(machine) ? 1 : 0);
    }

    /** Waits until every member is ready, and says that the cluster is healthy and has exactly these members. */
    void awaitWhole() throws Exception {
        for (Machine member : members) {
            await(() -> member.get("/health/ready"), Answer::succeeded);
        }
        for (Machine member : members) {
            await(
                    () -> member.get("/cluster/health"),
                    health -> health.field("status").equals("healthy")
                            && health.field("members").equals(Integer.toString(members.size())));
        }
    }

    /** Waits until the health of the cluster has a text in its cause. */
    static Answer awaitCause(Machine asked, String part) throws Exception {
        return await(
                () -> asked.get("/cluster/health"),
                health -> health.field("cause").contains(part));
    }

    @Override
    public void close() throws IOException {
        Together.close(members);
    }
}
