package io.blockdb.bench.engine;

/**
 * What a {@link Worker} is to do next.
 *
 * @param seconds the duration of a timed workload, and the limit of another one
 */
record Turn(SessionOptions options, Workload workload, double seconds) {}
