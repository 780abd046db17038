/**
 * The {@code verify} command, which checks every byte of a database for corruption, and can repair it.
 *
 * <p>{@link VerifyCommand} runs the engine's verification ({@code io.blockdb.db.verify}) on each shard of a directory,
 * or asks a server to run it. If that passes, further checks may add failures to the report:
 * {@link ShardDefinitionCheck} compares the shards' definitions, {@link KeyListCheck} applies a key list to the given
 * checkpoints, and {@link EvidenceCheck} reruns the query of an evidence file. {@link RepairRun} implements
 * {@code --repair}.
 */
@NullMarked
package io.blockdb.cli.verify;

import org.jspecify.annotations.NullMarked;
