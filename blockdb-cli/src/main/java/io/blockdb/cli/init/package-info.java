/**
 * The command {@code init}, which generates the directories of production servers with TLS and authentication.
 *
 * <p>{@link InitCommand} is the entry point. {@link PlanOptions} validates the options into a {@link Plan}.
 * {@link FolderWriter} then writes the secrets, the certificates ({@link CertificateAuthority}), the ledger and the
 * configuration ({@link SettingsText}), under the names in {@link Layout}. {@link StagedFolder} keeps the files aside
 * until they are complete. Finally, {@link NextSteps} tells the operator what to do next.
 */
@NullMarked
package io.blockdb.cli.init;

import org.jspecify.annotations.NullMarked;
