package io.blockdb.client.wire;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadNotes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A request, and how its answer is read.
 *
 * @param accepted the failures that the reader takes as answers; null if there are none
 */
public record ApiCall<T>(
        ApiRequest request,
        Reader<ApiResponse, T> reader,
        @Nullable Predicate<ApiProblem> accepted) {
    /** Reads a part of an answer. Whatever it throws means that the answer is malformed. */
    @FunctionalInterface
    public interface Reader<F, T> {
        /** Converts it. */
        T read(F from) throws IOException, MalformedException;
    }

    static <T> ApiCall<T> of(ApiRequest request, Reader<ApiResponse, T> reader) {
        return new ApiCall<>(request, reader, null);
    }

    /** The same call, with its result converted or checked. */
    public <U> ApiCall<U> map(Reader<T, U> next) {
        return new ApiCall<>(request, response -> next.read(reader.read(response)), accepted);
    }

    /** The same call, with an empty result if the server refuses with one of these codes. */
    public ApiCall<Optional<T>> orEmpty(ErrorCode... codes) {
        return orEmptyIf(problem -> List.of(codes).contains(problem.code()));
    }

    /** The same call, with an empty result after some refusals. */
    public ApiCall<Optional<T>> orEmptyIf(Predicate<ApiProblem> empty) {
        return new ApiCall<>(
                request, response -> response.isGood() ? Optional.of(reader.read(response)) : Optional.empty(), empty);
    }

    /** The same call, which also hands over the notes in its answer, or in a refusal that it accepts. */
    public ApiCall<T> withNotes(Consumer<ReadNotes> notes) {
        Reader<ApiResponse, T> both = response -> {
            T result = reader.read(response);
            ResponseFields fields = response.fields();
            notes.accept(new ReadNotes(fields.items("warnings", String.class), fields.items("breaks", String.class)));
            return result;
        };
        return new ApiCall<>(request, both, accepted);
    }

    /** Directs the call to one ledger, unless that is null. */
    public ApiCall<T> in(@Nullable LedgerId ledger) {
        request.with("ledger", ledger);
        return this;
    }

    /** Sets how long one attempt may take. */
    public ApiCall<T> within(Duration longest) {
        request.limitTo(longest);
        return this;
    }
}
