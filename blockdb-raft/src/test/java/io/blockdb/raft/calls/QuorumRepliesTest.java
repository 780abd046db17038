package io.blockdb.raft.calls;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QuorumRepliesTest {
    @Test
    void aSilentMemberIsNotAwaitedOnceEnoughHaveAnswered() {
        CompletableFuture<Boolean> silent = new CompletableFuture<>();

        QuorumReplies.await(List.of(silent, completedFuture(true)), same -> same, 1);

        assertFalse(QuorumReplies.arrived(silent));
        assertEquals("", QuorumReplies.failure(silent));
    }

    @Test
    void failuresAndAnswersThatDoNotCountAreNotEnough() {
        CompletableFuture<Boolean> failed = failedFuture(new IOException("refused"));
        CompletableFuture<Boolean> late =
                new CompletableFuture<Boolean>().completeOnTimeout(false, 50, TimeUnit.MILLISECONDS);

        QuorumReplies.await(List.of(failed, completedFuture(false), late), same -> same, 1);

        assertTrue(QuorumReplies.arrived(late));
        assertEquals("refused", QuorumReplies.failure(failed));
    }
}
