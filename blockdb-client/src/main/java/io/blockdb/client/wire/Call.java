package io.blockdb.client.wire;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A request, and how its answer is read.
 *
 * @param accepted the failures that the reader takes as answers; null if there are none
 */
public record Call<T>(
        Request request, Reader<Answer, T> reader, @Nullable Predicate<Problem> accepted) {
    /** Reads a part of an answer. Whatever it throws means that the answer is malformed. */
    @FunctionalInterface
    public interface Reader<F, T> {
        /** Converts it. */
        T read(F from) throws IOException, MalformedException;
    }

    static <T> Call<T> of(Request request, Reader<Answer, T> reader) {
        return new Call<>(request, reader, null);
    }

    /** The same call, with its result converted or checked. */
    public <U> Call<U> map(Reader<T, U> next) {
        return new Call<>(request, answer -> next.read(reader.read(answer)), accepted);
    }

    /** The same call, with an empty result if the server refuses with one of these codes. */
    public Call<Optional<T>> orEmpty(ErrorCode... codes) {
        return new Call<>(
                request,
                answer -> answer.isGood() ? Optional.of(reader.read(answer)) : Optional.empty(),
                problem -> List.of(codes).contains(problem.code()));
    }

    /** Directs the call to one ledger, unless that is null. */
    public Call<T> in(@Nullable LedgerId ledger) {
        request.with("ledger", ledger);
        return this;
    }

    /** Sets how long one attempt may take. */
    public Call<T> within(Duration longest) {
        request.limitTo(longest);
        return this;
    }
}
