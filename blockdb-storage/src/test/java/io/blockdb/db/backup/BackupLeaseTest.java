package io.blockdb.db.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupInUseException;
import io.blockdb.db.copies.LeaseObservation;
import io.blockdb.db.fixtures.BackupScene;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several processes have the name of one server, as its clones and its restarts do. */
class BackupLeaseTest {
    private static final String NOTES = "values/writer/";

    private BackupScene scene;
    private Host first;

    private final class Host implements BackupHost {
        final Set<String> inherited = new HashSet<>();
        final ContinuousBackup writer;
        String token;
        boolean sawClone;
        LeaseObservation saved;

        Host(String token) throws IOException {
            this.token = token;
            this.writer = scene.writer(scene.bucket, this);
            inherited.add(token);
        }

        @Override
        public String name() {
            return "original";
        }

        @Override
        public String token() {
            return token;
        }

        @Override
        public boolean inherits(String other) {
            return inherited.contains(other);
        }

        @Override
        public LeaseObservation savedLeaseObservation() {
            return saved;
        }

        @Override
        public void saveLeaseObservation(LeaseObservation observation) {
            saved = observation;
        }

        Host restarted() throws IOException {
            Host next = new Host(token + "-next");
            next.saved = saved;
            return next;
        }

        @Override
        public void cloneDetected() {
            sawClone = true;
        }

        @Override
        public String takeoverForbidden() {
            return sawClone ? "a clone" : null;
        }
    }

    @BeforeEach
    void takeTheLease() throws IOException {
        scene = new BackupScene(1);
        first = new Host("first");
        scene.write();
        first.writer.copy();
    }

    @AfterEach
    void close() throws IOException {
        scene.close();
    }

    private void pass(int seconds) {
        scene.pass(Duration.ofSeconds(seconds));
    }

    private void assertChangesNothing(ContinuousBackup writer) throws IOException {
        List<String> before = scene.bucket.names("");
        writer.keepLease();
        assertFalse(writer.maintenance().erase(true));
        assertFalse(writer.maintenance().pack(scene.dataDirectory));
        assertThrows(BackupInUseException.class, writer::copy);
        assertEquals(before, scene.bucket.names(""));
    }

    @Test
    void aRestartAfterACrashUploadsWithinAMinute() throws IOException {
        Host restarted = new Host("restarted");
        assertChangesNothing(restarted.writer);
        pass(29);
        assertChangesNothing(restarted.writer);
        pass(1);
        scene.write();
        scene.settle(restarted.writer);
        scene.assertWhole(scene.bucket);
        assertChangesNothing(first.writer);
    }

    @Test
    void aRestartAfterAStopUploadsAtOnce() throws IOException {
        first.writer.release();
        first.writer.keepLease();
        assertTrue(new Host("restarted").writer.copy());
    }

    @Test
    void aCrashLoopContinuesTheWait() throws IOException {
        Host process = new Host("restarted");
        for (int life = 0; life < 3; life++) {
            assertChangesNothing(process.writer);
            pass(9);
            assertChangesNothing(process.writer);
            process = process.restarted();
        }
        assertChangesNothing(process.writer);
        pass(3);
        assertTrue(process.writer.copy());
        assertNull(process.saved);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneLateWriteOnlyRestartsTheWait(boolean release) throws IOException {
        Host restarted = new Host("restarted");
        assertChangesNothing(restarted.writer);
        pass(20);
        if (release) {
            first.writer.release();
        } else {
            first.writer.keepLease();
        }
        assertChangesNothing(restarted.writer);
        pass(29);
        assertChangesNothing(restarted.writer);
        pass(1);
        assertTrue(restarted.writer.copy());
    }

    @Test
    void aSlowReadDoesNotCountAsTimeWithoutRenewal() throws IOException {
        Host clone = new Host("clone");
        assertChangesNothing(clone.writer);
        scene.bucket.hook((verb, name) -> {
            if (verb.equals("get") && name.startsWith(NOTES)) {
                scene.bucket.unhook();
                pass(40);
            }
        });
        assertThrows(BackupInUseException.class, clone.writer::copy);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCloneThatHasSeenTwoRenewalsNeverTakesOverUnasked(boolean cloneRestarts) throws IOException {
        Host clone = new Host("clone");
        scene.erase(0);
        for (int renewal = 0; renewal < 2; renewal++) {
            assertChangesNothing(clone.writer);
            renewFor(10);
            clone = cloneRestarts ? clone.restarted() : clone;
        }
        assertChangesNothing(clone.writer);
        scene.pass(Duration.ofDays(30));
        assertChangesNothing(clone.writer);

        first.writer.release();
        clone.sawClone = false;
        assertTrue(clone.writer.copy());
    }

    @Test
    void aCloneReleasesNoLeaseOfTheOriginal() throws IOException {
        new Host("clone").writer.release();
        assertChangesNothing(new Host("next").writer);
    }

    @Test
    void aCloneWithTheSameTokenButStaleLeaseStateChangesNothing() throws IOException {
        assertChangesNothing(new Host("first").writer);
    }

    @Test
    void aNewLeaderInheritsTheLease() throws IOException {
        Host leader = new Host("leader");
        leader.inherited.add("first");
        assertTrue(leader.writer.copy());
    }

    @Test
    void aLeaseRenewalUnderAnotherLeaderIsNotMistakenForAClone() throws IOException {
        Host leader = new Host("leader");
        assertChangesNothing(leader.writer);
        leader.writer.forget();
        pass(10);
        first.writer.keepLease();
        assertChangesNothing(leader.writer);
        pass(30);
        assertTrue(leader.writer.copy());
    }

    @Test
    void anElectionDoesNotRestartTheWait() throws IOException {
        Host leader = new Host("leader");
        assertChangesNothing(leader.writer);
        pass(20);
        leader.writer.forget();
        assertChangesNothing(leader.writer);
        pass(10);
        assertTrue(leader.writer.copy());
    }

    @Test
    void aMixedClusterHasTheNoteAndTheTimingOfOlderReleases() throws IOException {
        assertChangesNothing(scene.backup);
        first.token = "";
        first.inherited.add("");
        first.writer.keepLease();
        List<String> notes = scene.bucket.names(NOTES);
        pass(59);
        first.writer.keepLease();
        assertEquals(notes, scene.bucket.names(NOTES));
        assertTrue(scene.backup.copy());

        Host upgradedClone = new Host("clone");
        assertChangesNothing(upgradedClone.writer);
        pass(179);
        assertChangesNothing(upgradedClone.writer);
        pass(1);
        assertTrue(upgradedClone.writer.copy());
    }

    @Test
    void neitherAClockThatIsSetBackNorACorruptNoteEndsTheWait() throws IOException {
        Host clone = new Host("clone");
        assertChangesNothing(clone.writer);
        pass(-5);
        assertChangesNothing(clone.writer);
        scene.bucket.damage(scene.bucket.names(NOTES).get(0), scene.random);
        assertChangesNothing(new Host("next").writer);
        pass(20);
        assertTrue(first.writer.copy());
    }

    @Test
    void aTakeoverThatTheHolderOvertakesFails() throws IOException {
        Host clone = new Host("clone");
        assertChangesNothing(clone.writer);
        pass(30);
        scene.bucket.hook((verb, name) -> {
            if (verb.equals("put") && name.startsWith(NOTES)) {
                scene.bucket.unhook();
                renewFor(20);
            }
        });
        assertThrows(BackupInUseException.class, clone.writer::copy);
    }

    @Test
    void renewalsDoNotFillAVersionedBucket() throws IOException {
        renewFor(3600);
        assertEquals(1, scene.bucket.names(NOTES).size());

        scene.bucket.allowDeletesOnlyBelow("nothing");
        renewFor(3600);
        assertEquals(62, scene.bucket.names(NOTES).size(), "one a minute");
        Host clone = new Host("clone");
        assertChangesNothing(clone.writer);
        pass(179);
        assertChangesNothing(clone.writer);
    }

    @Test
    void noRenewalGoesToADiskThatIsNotMounted() throws IOException {
        scene.bucket.names("").forEach(scene.bucket::lose);
        renewFor(20);
        assertThrows(BackupRefusedException.class, first.writer::watch);
        assertEquals(List.of(), scene.bucket.names(""));
    }

    private void renewFor(int seconds) throws IOException {
        for (int passed = 0; passed < seconds; passed += 10) {
            pass(10);
            first.writer.keepLease();
        }
    }
}
