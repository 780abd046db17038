package io.blockdb.raft.writes;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.log.MergedProposal;
import io.blockdb.raft.log.ProposalCodec;
import io.blockdb.raft.log.ProposalHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The merger with a simulated log and clock. A member is a letter, which is also the author of its two batches. */
class ProposalMergerTest {
    private static final long ROUND = 1_000;

    private final Queue<Map.Entry<Long, Runnable>> timers = new PriorityQueue<>(Map.Entry.comparingByKey());
    private final List<MergedProposal.Source> unapplied = new ArrayList<>();
    private final List<String> entries = new ArrayList<>();
    private Supplier<SubmitOutcome> outcome = () -> SubmitOutcome.UNKNOWN;
    private long now;
    private long numbers;
    private final ProposalMerger merger =
            new ProposalMerger(this::append, (nanos, task) -> timers.add(Map.entry(now + nanos, task)), () -> now);

    private SubmitOutcome append(List<String> followers, byte[] bytes) {
        try {
            ByteReader in = new ByteReader("test", 0, bytes, 0, bytes.length);
            MergedProposal entry = MergedProposal.read(ProposalHeader.read(in), in);
            assertEquals(
                    followers,
                    entry.batches().stream().map(Batch::author).distinct().toList());
            unapplied.addAll(entry.sources());
            entries.add(entry.sources().stream()
                    .map(each -> Character.toString((int) each.proposer()))
                    .collect(joining()));
            return outcome.get();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private CompletableFuture<SubmitOutcome> submit(char member, long term, int share) {
        String name = String.valueOf(member);
        Operation put = new Operation.Put(TableName.of("t"), new byte[1], new byte[1], 0);
        ByteWriter out = ProposalHeader.begin(term, member, ++numbers);
        ProposalCodec.write(out, Collections.nCopies(2, new Batch(name, List.of(put), List.of(Batch.NO_SALT), null)));
        byte[] proposal = out.toBytes();
        ProposalHeader.setShare(proposal, share);
        return merger.submit(name, proposal);
    }

    private void propose(String members, long term, int share) {
        for (int i = 0; i < members.length(); i++) {
            assertFalse(submit(members.charAt(i), term, share).isCompletedExceptionally());
        }
    }

    private void propose(String members) {
        propose(members, 1, 1);
    }

    private void pass(long nanos) {
        now += nanos;
        while (!timers.isEmpty() && timers.element().getKey() <= now) {
            timers.remove().getValue().run();
        }
    }

    private void endRound() {
        pass(ROUND);
        unapplied.forEach(source -> merger.ended(source.proposer(), source.number()));
        unapplied.clear();
        pass(0);
    }

    private void assertAppended(String... expected) {
        assertEquals(List.of(expected), entries);
        entries.clear();
    }

    @Test
    void aMemberThatWritesAloneNeverWaits() {
        for (int i = 0; i < 5; i++) {
            propose("a");
            assertAppended("a");
            endRound();
        }
    }

    @Test
    void roundsThatOverlapShareOneTimerForTheirLimit() {
        for (int i = 0; i < 20; i++) {
            propose(Character.toString('a' + i));
            if (i > 0) {
                endRound();
            }
        }
        assertEquals(20, entries.size());
        assertEquals(1, timers.size());
    }

    @Test
    void proposalsOfBusyMembersShareARoundUntilOneStopsProposing() {
        propose("abc");
        endRound();
        propose("a");
        endRound();
        propose("bc");
        endRound();
        assertAppended("a", "bc", "a");
        propose("a");
        assertAppended("bca");

        endRound();
        propose("ab");
        assertAppended();
        pass(ROUND);
        assertAppended("ab");
        endRound();
        propose("ab");
        assertAppended("ab");
    }

    @Test
    void aRoundDoesNotWaitForAMemberWhoseLastProposalWasLate() {
        propose("a");
        endRound();
        pass(ROUND);
        propose("ab");
        endRound();
        assertAppended("a", "a", "b");
    }

    @Test
    void aRoundThatNeverEndsDoesNotStopTheNext() {
        propose("abc");
        pass(ProposalMerger.ROUND_NANOS_MAX);
        assertAppended("a", "bc");
    }

    @Test
    void fullBlocksAndProposalsOfOlderReleasesGoAlone() {
        propose("ab");
        propose("c", 1, 0);
        propose("d", 1, 100);
        assertAppended("a", "c", "d");
    }

    @Test
    void anEntryHasOneTermAndFitsIntoABlock() {
        propose("abcd", 1, 50);
        propose("ef", 2, 1);
        endRound();
        assertAppended("a", "bc", "d", "ef");
    }

    @ParameterizedTest
    @EnumSource
    void eachProposerGetsTheAnswerOfTheLog(SubmitOutcome answer) {
        propose("a");
        List<CompletableFuture<SubmitOutcome>> held = List.of(submit('b', 1, 1), submit('c', 1, 1));
        outcome = () -> answer;
        endRound();
        held.forEach(each -> assertEquals(answer, each.getNow(null)));
        pass(ProposalMerger.ROUND_NANOS_MAX);
        assertAppended("a", "bc");
    }

    @Test
    void aFailedAppendIsNotRepeated() {
        propose("a");
        List<CompletableFuture<SubmitOutcome>> held = List.of(submit('b', 1, 1), submit('c', 1, 1));
        outcome = () -> {
            throw new IllegalStateException("closing");
        };
        endRound();
        held.forEach(each -> assertTrue(each.isCompletedExceptionally()));
        pass(ProposalMerger.ROUND_NANOS_MAX);
        assertAppended("a", "bc");
    }
}
