package io.blockdb.records;

/**
 * A function that may throw, such as {@code writeValueAsBytes} of a JSON library. Several threads may call it at once.
 *
 * @param <F> what it takes
 * @param <T> what it returns
 */
@FunctionalInterface
public interface Converter<F, T> {
    /** Converts a value. Neither it nor the result is null. */
    T convert(F from) throws Exception;
}
