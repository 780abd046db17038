package io.blockdb.cli.backend;

import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyReport;
import java.util.List;

/**
 * The result of verifying a database.
 *
 * @param total the combined result for the whole database
 * @param shards the result for each shard; empty for an unsharded database
 */
public record Verification(VerifyReport total, List<ShardReport> shards) {}
