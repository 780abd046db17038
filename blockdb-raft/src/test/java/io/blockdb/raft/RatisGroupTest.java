package io.blockdb.raft;

import static io.blockdb.testing.Await.await;

import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import io.blockdb.raft.recovery.PeerFile;
import io.blockdb.raft.simulation.GroupContract;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real Ratis keeps the contract of the simulation's model. */
@Tag("full")
@Timeout(180)
final class RatisGroupTest extends GroupContract {
    private Members members;

    @BeforeEach
    void install(@TempDir Path root) throws IOException {
        members = new Members(root, "a", "b", "c");
        BlockDb.open(members.directory("a"), Members.OPTIONS.withNodeName("a")).close();
        for (String name : members.ports.keySet()) {
            start(name, false); // That prepares its directory.
            stop(name);
            new PeerFile(name + "~0", members.address(name)).write(new DiskFileSystem(), members.directory(name));
        }
    }

    @AfterEach
    void stopAll() throws IOException {
        members.close();
    }

    @Override
    protected Part start(String name, boolean timesOut) throws IOException {
        Duration election = timesOut ? Duration.ofSeconds(1) : Duration.ofHours(1);
        MemberConfig config = MemberConfigs.withTimes(
                members.config(name, List.of(), false),
                new MemberTimeouts(Duration.ofMillis(250), election, Duration.ofSeconds(1), Duration.ZERO));
        RaftHost host = new RaftHost(config, ShardSettings.ONE_LEDGER);
        try {
            RaftMember member = host.add(0, new RaftMember(host, 0, config, first -> {}));
            member.lifecycle.stop("the test changes the group itself");
            host.start(List.of());
            members.running.put(name, member);
            return new Part(member.group(), host.files, member.joining, member::info);
        } catch (IOException e) {
            host.closeAfter(e);
            throw e;
        }
    }

    @Override
    protected void stop(String name) throws IOException {
        members.stop(name);
    }

    @Override
    protected void eventually(String what, BooleanSupplier condition) {
        await(what, condition::getAsBoolean);
    }

    @Test
    void aFounderWithoutAStoredConfigurationAdvisesARecoveryThatWorks() throws IOException {
        Part a = start("a", false);
        a.files().mark(0, Marker.FORMING);
        a.group().form(a.files().self(), 1);
        stop("a");
        await(members.start("a")::waitingFor, reason -> reason.contains("run 'cluster recover' on each"));
        stop("a");

        MemberFiles.request(members.directory("a"), MemberFiles.Recovery.TOGETHER);
        members.startAll();
        members.assertIdentical();
    }
}
