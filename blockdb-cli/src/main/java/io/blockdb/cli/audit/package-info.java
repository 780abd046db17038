/**
 * The {@code audit} command, which detects a rewritten history by comparing a database with checkpoints that are kept
 * outside it: in a locked bucket, in time stamps, at witnesses, or in the auditor's own files.
 *
 * <p>{@link AuditCommand} runs one {@link AnchorAudit} for each ledger. {@link AnchorEvidenceCollector} and
 * {@link WitnessEvidence} fetch the checkpoints. The audit reads the ledger through {@link AuditedLedger}. It checks
 * that the ledger extends each checkpoint, and that the times and object locks satisfy the {@link AuditRules}. The
 * audit accumulates one {@link AuditSource} for each kind of evidence, and ends with an {@link AuditResult}.
 * {@link AuditMemory} saves the findings, so that the next audit reads only newer evidence.
 */
@NullMarked
package io.blockdb.cli.audit;

import org.jspecify.annotations.NullMarked;
