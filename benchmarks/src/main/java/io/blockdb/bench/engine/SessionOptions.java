package io.blockdb.bench.engine;

/**
 * Options for running workloads.
 *
 * @param entries number of keys
 */
record SessionOptions(EngineKind engine, EngineSettings settings, long entries) {}
