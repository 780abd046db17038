package io.blockdb.records;

/**
 * Encodes an object to bytes or decodes it, like {@code writeValueAsBytes} or {@code readValue} of a JSON library.
 * Unlike a {@link java.util.function.Function}, it may throw checked exceptions. Implementations must be thread-safe.
 *
 * @param <F> the type of the input
 * @param <T> the type of the result
 */
@FunctionalInterface
public interface Converter<F, T> {
    /**
     * Converts a value, which is never null. The result must not be null either.
     *
     * @throws Exception if the conversion fails; the caller reports that as {@link LedgerException.Reason#CONVERSION}
     */
    T convert(F from) throws Exception;
}
