package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.service.ErrorCode;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The server refused a request and gave the reason ({@code application/problem+json}). If the request was a write,
 * nothing was written. The client has already made all retries that were worthwhile.
 */
public final class RefusedException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    private final transient ApiProblem problem;

    RefusedException(ApiProblem problem) {
        super(problem.error() + " (" + problem.status() + "): " + problem.message(), null);
        this.problem = problem;
    }

    /**
     * The refusal of a read at a moment that the database does not have.
     *
     * @hidden
     */
    @Internal
    public static RefusedException missingMoment(String message) {
        return new RefusedException(ApiProblem.missingMoment(message));
    }

    /**
     * The refusal of a put whose key exists.
     *
     * @hidden
     */
    @Internal
    public static RefusedException duplicateKey(String message) {
        return new RefusedException(ApiProblem.of(409, "DuplicateKey", message));
    }

    /**
     * What the server has said.
     *
     * @hidden
     */
    @Internal
    public String detail() {
        return problem.message();
    }

    /** The status of the answer, 400 to 599. */
    public int status() {
        return problem.status();
    }

    /**
     * The name of the error, as the server's documentation lists them: {@code DuplicateKey}, {@code Conflict},
     * {@code Erased}, {@code Forbidden}, {@code DiskFull} and so on.
     */
    public String error() {
        return problem.error();
    }

    /** Whether a key of a write-once table already has another value. Most callers have to handle this case. */
    public boolean isDuplicateKey() {
        return error().equals("DuplicateKey");
    }

    /** Whether a read has asked for a time in the future, or for a block that the ledger does not have. */
    public boolean isMissingMoment() {
        return problem.isMissingMoment();
    }

    /** Whether a condition of the batch does not hold: see {@link Batch#expect}. */
    public boolean isConditionFailed() {
        return "CONDITION_FAILED".equals(problem.reason());
    }

    /**
     * Whether a transaction has failed because of other transactions, or because the server has aborted it. A new one
     * may succeed.
     */
    public boolean isTransactionConflict() {
        return isConditionFailed()
                || problem.code() == ErrorCode.DEADLOCK
                || problem.code() == ErrorCode.LOCKED
                || problem.isTransactionAborted();
    }

    /** Whether another key has the same values in the fields of a unique index. */
    public boolean isDuplicateValue() {
        return "DUPLICATE_VALUE".equals(problem.reason());
    }

    /** Whether a value fails the rule of its table. The message names the part of the rule. */
    public boolean isRuleViolated() {
        return "RULE_VIOLATED".equals(problem.reason());
    }

    /** Whether a retention rule or a legal hold forbids the erasure. */
    public boolean isRetained() {
        return "RETAINED".equals(problem.reason());
    }

    /**
     * If a condition does not hold, the sequence number of the key's newest revision; -1 if the key is absent, or if
     * the request was refused for another reason.
     */
    public long currentSequence() {
        return problem.currentSequence();
    }

    /** Numbers of the operations of the batch that caused the refusal, from 0; empty if the whole request caused it. */
    public List<Integer> operations() {
        return problem.operations();
    }

    /**
     * Sequence number of the entry that erased the requested value; -1 if the request was refused for another reason.
     */
    public long erasureSequence() {
        return problem.erasureSequence();
    }

    /** How long the server asks to wait before the next try; null if it does not say. */
    public @Nullable Duration retryAfter() {
        return problem.retryAfter();
    }
}
