/**
 * The commands for diagnosis and maintenance.
 *
 * <p>{@link DoctorCommand} collects a list of {@link Finding}s from one class for each area, such as
 * {@link MachineFindings}, {@link DatabaseFindings} and {@link ServerFindings}. A failed check becomes a finding, so
 * the command also works when the database is corrupt or the server is down.
 *
 * <p>{@link StatsCommand} prints statistics, once ({@link StatsText}) or periodically ({@link StatsWatch}).
 * {@link BenchCommand} runs the benchmarks in {@link Bench}, and {@link PackCommand} compresses the ledger.
 */
@NullMarked
package io.blockdb.cli.doctor;

import org.jspecify.annotations.NullMarked;
