/**
 * Supports {@code --definitions} in export and import, with which a new database continues an old one: it gets the same
 * tables, legal holds, indexes and grants, and records the old ledgers' checkpoints.
 *
 * <p>On export, {@link DefinitionsReader} collects the {@link Definitions}, and {@link DefinitionLines} writes them. On
 * import, {@link DefinitionsFile} validates the whole file, {@link TargetState} loads what the new database has, and
 * {@link ImportPlan} compares the two to find the missing writes and any conflicts. {@link PreviousLedgers} later
 * reminds admins of the old ledgers. docs/internals/decisions/import.md gives the rationale.
 */
@NullMarked
package io.blockdb.cli.definitions;

import org.jspecify.annotations.NullMarked;
