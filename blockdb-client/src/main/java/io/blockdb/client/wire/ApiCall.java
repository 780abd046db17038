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
 * An HTTP request together with the parser of its response. Creating a call sends nothing.
 *
 * @param accepted selects the error responses that are passed to the reader instead of failing the call; null for none
 */
public record ApiCall<T>(
        ApiRequest request,
        Reader<ApiResponse, T> reader,
        @Nullable Predicate<ApiProblem> accepted) {
    /** Parses or converts all or part of a response. An exception from it means that the response is malformed. */
    @FunctionalInterface
    public interface Reader<F, T> {
        /** Returns the parsed or converted form of the input. */
        T read(F from) throws IOException, MalformedException;
    }

    static <T> ApiCall<T> of(ApiRequest request, Reader<ApiResponse, T> reader) {
        return new ApiCall<>(request, reader, null);
    }

    /** Returns a call that passes this call's result through a further conversion or check. */
    public <U> ApiCall<U> map(Reader<T, U> next) {
        return new ApiCall<>(request, response -> next.read(reader.read(response)), accepted);
    }

    /** Returns a call whose result is empty if the server rejects the request with one of the given error codes. */
    public ApiCall<Optional<T>> orEmpty(ErrorCode... codes) {
        return orEmptyIf(problem -> List.of(codes).contains(problem.code()));
    }

    /** Returns a call whose result is empty if the server's error response matches the predicate. */
    public ApiCall<Optional<T>> orEmptyIf(Predicate<ApiProblem> empty) {
        return new ApiCall<>(
                request, response -> response.isGood() ? Optional.of(reader.read(response)) : Optional.empty(), empty);
    }

    /**
     * Returns a call that also passes the response's warnings and recording gaps to a consumer. That includes an
     * accepted error response.
     */
    public ApiCall<T> withNotes(Consumer<ReadNotes> notes) {
        Reader<ApiResponse, T> both = response -> {
            T result = reader.read(response);
            ResponseFields fields = response.fields();
            notes.accept(new ReadNotes(fields.items("warnings", String.class), fields.items("breaks", String.class)));
            return result;
        };
        return new ApiCall<>(request, both, accepted);
    }

    /** Addresses this call to the given ledger, unless that is null. Modifies the request, and returns this call. */
    public ApiCall<T> in(@Nullable LedgerId ledger) {
        request.with("ledger", ledger);
        return this;
    }

    /** Sets the timeout of each attempt. Modifies the request, and returns this call. */
    public ApiCall<T> within(Duration longest) {
        request.limitTo(longest);
        return this;
    }
}
